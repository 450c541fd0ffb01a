import ArgumentParser
import Bundles
import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import HostDisk
import KubeClient
import OCI
import Operations
import PKI
import RegistryClient
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel installer")
struct InstallerCommandTests {
    private static let url = "https://hub.example.com:7443"

    private static func shell(_ script: String, in directory: String) async throws -> [UInt8] {
        var command = Command("sh", ["-ec", script])
        command.workingDirectory = directory
        let result = try await SubprocessRunner().run(command)
        try #require(result.isSuccess, "\(result.failureReason)")
        return result.output
    }

    /// Stores an ISO that has the files of an installer, apart from its system.
    private static func storeInstaller(
        at hub: TestHub, hasRoom: Bool = true, version: String = "1.0.0", signer: Signer? = nil
    ) async throws {
        let room = hasRoom ? "printf '{}%65534s' '' > iso/corbel/\(DiskContent.siteFile); " : ""
        let script = "mkdir -p iso/corbel; seq 300000 > iso/corbel/system.img; " + room
        _ = try await shell(script + "xorriso -as mkisofs -iso-level 3 -R -o plain.iso iso", in: hub.directory)
        let options = try GlobalOptions.parse(["--kubeconfig", "\(hub.directory)/admin.kubeconfig"])
        try await CommandContext.process.connected(options) { connection in
            _ = try await ImageMirror(store: connection.registry, project: "default")
                .pushInstaller(
                    "\(hub.directory)/plain.iso", files: LinuxFiles(), as: "installer-\(version)", signedBy: signer)
        }
    }

    @Test("A download differs from the stored installer only in its settings, whose token is valid")
    func downloadsWithSettings() async throws {
        try await TestHub.run(names: ["hub.example.com"]) { hub in
            try await Self.storeInstaller(at: hub)
            let loopback = try await hub.corbel("installer", "download", "--out", "site.iso")
            #expect(loopback.code == 1 && loopback.progress.contains("hosts cannot reach the hub"))
            let own = try await hub.run("installer download --out a.iso --hub-url https://localhost:7443")
            #expect(own.code == 1 && own.progress.contains("hosts cannot reach the hub"))
            let other = try await hub.corbel("installer", "download", "--out", "a.iso", "--hub-url", "https://a:7443")
            #expect(other.code == 1 && other.progress.contains("would not trust the hub as a"), "\(other)")
            let lost = try await hub.corbel("installer", "download", "--out", "no/a.iso", "--hub-url", Self.url)
            #expect(lost.code == 1, "its token is deleted again")
            let run = try await hub.corbel(
                "installer", "download", "--out", "site.iso", "--hub-url", Self.url, "--login", "ada",
                "--interface", "eno1", "--address", "192.0.2.11/24", input: "correct horse battery\n")
            try #require(run.code == 0, "\(run)")
            let extract =
                "xorriso -osirrox on -indev site.iso -extract /corbel out; cmp out/system.img iso/corbel/system.img"
            let site = try JSONValue(parsing: try await Self.shell(extract + "; cat out/site.json", in: hub.directory))
            let userData = try #require(site["userData"])
            #expect(userData["corbel", "hub", "ca"]?.stringValue?.hasPrefix("-----BEGIN CERTIFICATE") == true)
            #expect(userData.encodedText.contains("192.0.2.11/24") && !userData.encodedText.contains("horse"))
            let secret = try #require(RegistrationSecret(userData["corbel", "hub", "token"]?.stringValue ?? ""))
            let tokens = try await hub.client.list(RegistrationToken.self, namespace: "default")
            #expect(tokens.map(\.secretDigest) == [secret.secretDigest])
            #expect(try await Self.shell("stat -c %a site.iso", in: hub.directory) == Array("600\n".utf8))
        }
    }

    @Test("A project with image keys uses only the installers that they have signed, under their own names")
    func ignoresUnsignedInstallers() async throws {
        try await TestHub.run(names: ["hub.example.com"]) { hub in
            let signer = Signer()
            try await hub.client.addImageKey(try signer.verifier.pem.text, to: "default")
            try await Self.storeInstaller(at: hub, signer: signer)
            try await Self.storeInstaller(at: hub, version: "2.0.0")
            try await Self.storeInstaller(at: hub, version: "3.0.0", signer: Signer())
            let options = try GlobalOptions.parse(["--kubeconfig", "\(hub.directory)/admin.kubeconfig"])
            try await CommandContext.process.connected(options) { connection in
                let repository = Repository.installers(of: "default")
                let signed = try #require(
                    try await connection.registry.manifest(.tag("installer-1.0.0"), in: repository))
                try await connection.registry.writeManifest(signed, tag: "installer-4.0.0", in: repository)
            }
            let listed = try await hub.run("installer list -o json").json["installers"]?.arrayValue
            #expect(listed?.map { $0["name"] } == ["installer-1.0.0"])
            let run = try await hub.run("installer download --out a --installer installer-2.0.0 --hub-url \(Self.url)")
            #expect(run.code == 1 && run.progress.contains("ignoring installer-2.0.0"), "\(run)")

            try await hub.write("key", try signer.pem.text)
            let sign = "installer sign installer-2.0.0 --key key --digest "
            let digest = try #require(try await hub.run(sign + "0").progress.firstMatch(of: /sha256:\w+/)?.output)
            #expect(try await hub.run(sign + digest).code == 0)
            #expect(try await hub.run("installer list").results.contains("installer-2.0.0"))
        }
    }

    @Test("An ISO without room for settings is refused, and no token is left behind")
    func refusesOtherISO() async throws {
        try await TestHub.run(names: ["hub.example.com"]) { hub in
            try await Self.storeInstaller(at: hub, hasRoom: false)
            let run = try await hub.corbel("installer", "download", "--out", "a.iso", "--hub-url", Self.url)
            #expect(run.code == 1 && run.progress.contains("takes no settings"), "\(run)")
            #expect(try await hub.client.list(RegistrationToken.self, namespace: "default").isEmpty)
        }
    }
}
