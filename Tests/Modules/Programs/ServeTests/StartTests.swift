import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import KubeClient
import TestSupport
import Testing

@Suite("Failed starts of corbel serve", .timeLimit(.minutes(4)))
struct StartTests {
    private static let freePort = ["--listen", "127.0.0.1:0"]

    @Test(
        "An invalid option is reported with its value and what is allowed",
        arguments: [
            (["--listen", "127.0.0.1"], ["--listen", "\"127.0.0.1\"", "HOST:PORT"]),
            (["--listen", "127.0.0.1:65536"], ["--listen", "\"127.0.0.1:65536\"", "HOST:PORT"]),
            (["--listen", ":7443"], ["--listen", "has no host"]),
            (["--listen", "192.0.2.1:0"], ["192.0.2.1:0", "not an address of this machine"]),
            (["--listen", "no-such-host.invalid:0"], ["no-such-host.invalid", "nor a known name"]),
            (freePort + ["--heartbeat-timeout=0s"], ["--heartbeat-timeout", "0s is not between 1s and 7d"]),
            (freePort + ["--heartbeat-timeout=-5s"], ["--heartbeat-timeout", "-5s"]),
            (freePort + ["--heartbeat-timeout=soon"], ["--heartbeat-timeout", "soon"]),
            (freePort + ["--image-rate-per-site=0"], ["--image-rate-per-site", "0.0 is not between 0.1 and 100000"]),
            (freePort + ["--registry-bucket", "s3://bucket"], ["--registry-bucket", "https://HOST/BUCKET"]),
            (freePort + ["--registry-ca", "ca.pem"], ["--registry-ca", "require --registry-bucket"]),
            (freePort + ["--log-level", "loud"], ["--log-level", "\"loud\"", "notice"]),
            (freePort + ["--log-format", "xml"], ["--log-format", "xml", "json"]),
            (freePort + ["--data-directory", "x"], ["--data-directory"]),
            (freePort + ["--data-dir="], ["--data-dir"]),
        ])
    func rejectsInvalidOption(_ options: [String], parts: [String]) async throws {
        try await ScratchDirectory.with { directory in
            try await expectStartFails(["--data-dir", directory + "/data"] + options, in: directory, errorParts: parts)
        }
    }

    @Test(
        "An option that cannot be used for an OpenID Connect provider is reported",
        arguments: [
            ("https://id.example.com", "--oidc-client-id", "", "each requires the other"),
            ("http://id.example.com", "--oidc-client-id", "corbel", "\"http://id.example.com\" must start with"),
            ("https://id.example.com", "--oidc-groups-prefix", "system:", "\"system:\" is reserved"),
            ("https://id.example.com", "--oidc-required-claim", "hd", "\"hd\" must be CLAIM=VALUE"),
            ("https://id.example.com", "--oidc-ca-file", "missing.pem", "missing.pem"),
            ("https://id.example.com", "--oidc-redirect-url", "https://hub", "/session/oidc/callback"),
            ("https://id.example.com", "--oidc-client-secret-file", "secret", "require --oidc-redirect-url"),
        ])
    func rejectsInvalidOIDCOption(url: String, option: String, value: String, part: String) async throws {
        try await ScratchDirectory.with { directory in
            let provider = ["--oidc-client-id", "corbel", "--oidc-issuer-url", url, option, value]
            try await expectStartFails(
                ["--data-dir", directory + "/data"] + Self.freePort + provider, in: directory, errorParts: [part])
        }
    }

    @Test("A port or a data directory that is in use is reported")
    func reportsPortOrDirectoryInUse() async throws {
        try await ScratchDirectory.with { directory in
            try await ServeProcess.run(in: directory + "/data") { server in
                let address = String(server.url.dropFirst("https://".count))
                try await expectStartFails(
                    ["--data-dir", directory + "/other", "--listen", address], in: directory,
                    errorParts: ["cannot listen on \(address): another program is using it", "--listen"])
                try await expectStartFails(
                    ["--data-dir", server.dataDirectory] + Self.freePort, in: directory,
                    errorParts: ["\(server.dataDirectory) is in use by process \(server.pid)"])
                // Neither attempt has affected the first server.
                _ = try await server.client().get(Namespace.key(name: "default"))
                server.send(SIGTERM)
            }
        }
    }

    /// Damage to a data directory: the file, its new content (`nil` to remove it), and the parts of the message.
    struct Damage: Sendable, CustomTestStringConvertible {
        var file: String
        var content: String?
        var errorParts: [String]
        var testDescription: String { file + (content == nil ? " is missing" : " is damaged") }
    }

    @Test(
        "A data directory that is damaged or of a newer version is reported and left unchanged",
        arguments: [
            Damage(
                file: "VERSION", content: "99\n", errorParts: ["newer version of Corbel", "99", "restore the backup"]),
            Damage(file: "VERSION", content: "", errorParts: ["VERSION", "not a version"]),
            Damage(file: "pki/ca.key", content: "", errorParts: ["pki/ca.key", "cannot be read"]),
            Damage(file: "pki/ca.pem", content: nil, errorParts: ["pki/ca.pem", "missing", "registered host"]),
            Damage(file: "pki/ca.key", content: nil, errorParts: ["ca.key", "missing", "registered host"]),
            Damage(file: "pki/hosts.key", content: nil, errorParts: ["hosts.key", "missing", "registered host"]),
            Damage(file: "pki/revisions.key", content: "x", errorParts: ["pki/revisions.key", "cannot be read"]),
            Damage(file: "pki/revisions.key", content: nil, errorParts: ["revisions.key", "missing", "--tls-san"]),
            Damage(
                file: "store.sqlite", content: nil,
                errorParts: ["store.sqlite", "missing or empty", "served from this directory before"]),
            Damage(
                file: "store.sqlite", content: "",
                errorParts: ["store.sqlite", "missing or empty", "served from this directory before"]),
            Damage(file: "store.sqlite", content: "x", errorParts: ["store.sqlite", "damaged", "it has 1 bytes"]),
            Damage(
                file: "store.sqlite", content: String(repeating: "no database\n", count: 500),
                errorParts: ["store.sqlite", "is not a database"]),
        ])
    func leavesDamagedDirectoryUnchanged(_ damage: Damage) async throws {
        try await ScratchDirectory.with { directory in
            let files = LinuxFiles()
            try await ServeProcess.run(in: directory + "/data") { $0.send(SIGTERM) }
            let path = "\(directory)/data/\(damage.file)"
            if let content = damage.content {
                try await files.writeDurably(path, Array(content.utf8), mode: 0o600)
            } else {
                try await files.remove(path)
            }
            try await expectStartFails(
                ["--data-dir", directory + "/data"] + Self.freePort, in: directory, errorParts: damage.errorParts)
            #expect(try await files.exists(path) == (damage.content != nil))
            if let content = damage.content {
                #expect(try await files.read(path, limit: 1 << 16) == Array(content.utf8))
            }
        }
    }

    @Test("A data directory that is a file, or that cannot be written, is reported")
    func reportsUnwritableDirectory() async throws {
        try await ScratchDirectory.with { directory in
            try await LinuxFiles().writeDurably(directory + "/file", [], mode: 0o600)
            for path in [directory + "/file", "/proc/corbel"] {
                try await expectStartFails(["--data-dir", path] + Self.freePort, in: directory, errorParts: [path])
            }
        }
    }

    @Test("A relative data directory is resolved against the working directory")
    func resolvesRelativeDirectory() async throws {
        try await ScratchDirectory.with { directory in
            try await LinuxFiles().writeDurably(directory + "/VERSION", Array("99\n".utf8), mode: 0o600)
            try await expectStartFails(
                ["--data-dir", "."] + Self.freePort, in: directory, errorParts: ["\(directory)/.", "99"])
        }
    }

    private func expectStartFails(
        _ arguments: [String], in directory: String, errorParts parts: [String],
        sourceLocation: SourceLocation = #_sourceLocation
    ) async throws {
        let result = try await Corbel.run(["serve"] + arguments, in: directory)
        #expect(result.termination == .exited(1), sourceLocation: sourceLocation)
        #expect(result.output == "", sourceLocation: sourceLocation)
        #expect(result.errors.hasPrefix("error: "), "\(result.errors)", sourceLocation: sourceLocation)
        for part in parts {
            #expect(result.errors.contains(part), "\(part) in: \(result.errors)", sourceLocation: sourceLocation)
        }
        #expect(!result.errors.contains(".swift:"), "\(result.errors)", sourceLocation: sourceLocation)
    }
}
