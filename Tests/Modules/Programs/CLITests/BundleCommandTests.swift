import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import OCI
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel image, bundle and export")
struct BundleCommandTests {
    private static let chart = [
        "Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\n",
        "templates/pod.yaml": """
        apiVersion: v1
        kind: Pod
        metadata: {name: web, annotations: {domain: "{{ .Values.domain }}"}}
        spec: {containers: [{name: web, image: "registry.example/web:{{ .Values.tag }}"}]}
        """,
    ]

    private static let addOn = """
        apiVersion: corbel.dev/v1alpha1
        kind: ClusterProfile
        metadata: {name: shop}
        spec:
          type: add-on
          version: 1.0.0
          variables: [{name: domain, required: true, regex: '[.]example$'}, {name: tag, default: stable}]
          layers:
          - name: web
            type: addon
            pack: {name: web, version: 1.0.0}
            values: |
              charts: {web: {domain: '{{ .corbel.var.domain }}', tag: '{{ .corbel.var.tag }}'}}
        """

    /// Fills a hub with an OS image, a chart and two profiles. Returns the name of the OS image.
    @discardableResult
    private static func fill(_ hub: TestHub) async throws -> String {
        // More than one chunk of an upload.
        let system = Array("hsqs".utf8) + [UInt8](repeating: 1, count: 9 << 20)
        try await LinuxFiles().writeDurably("\(hub.directory)/system.img", system, mode: 0o600)
        let pushed = try await hub.corbel("image", "push", "system.img", "registry.example/edge:2.1.0")
        let name = "registry.example/edge:2.1.0@\(Digest(of: system))"
        try #require(pushed.results == name + "\n", "\(pushed.progress)")
        try await LinuxFiles().makeDirectory("\(hub.directory)/web/templates", mode: 0o700)
        for (file, text) in chart { try await hub.write("web/\(file)", text) }
        try await succeeds(hub.corbel("pack", "push", "web"))
        let base = Samples.profile().replacing("@sha256:" + String(repeating: "0", count: 64), with: "")
        try await succeeds(hub.corbel("apply", "-f", "-", input: base + "---\n" + addOn))
        return name
    }

    /// Writes the OCI layout `image`, with one unnamed image for linux/amd64.
    private static func writeLayout(in hub: TestHub) async throws {
        let platform: JSONValue = ["os": "linux", "architecture": "amd64"]
        let configuration = Descriptor(
            mediaType: MediaType("application/vnd.oci.image.config.v1+json"), of: platform.encoded)
        let manifest: JSONValue = ["schemaVersion": 2, "config": configuration.json, "layers": []]
        let entry = Descriptor(mediaType: .imageManifest, of: manifest.encoded)
        let index: JSONValue = ["schemaVersion": 2, "manifests": [entry.json]]
        try await LinuxFiles().makeDirectory("\(hub.directory)/image/blobs/sha256", mode: 0o700)
        try await hub.write("image/index.json", index.encodedText)
        for blob in [platform, manifest] {
            try await hub.write("image/blobs/sha256/\(Digest(of: blob.encoded).hexadecimal)", blob.encodedText)
        }
    }

    /// Tries mistakes at the hub at which `1.tar` was created.
    private static func checkRefusals(at hub: TestHub) async throws {
        let url = hub.url.replacing("https:", with: "oci:") + "/default/packs/web:1.0.0"
        #expect(try await hub.corbel("pack", "push", url).results.contains("unchanged"))
        try await succeeds(hub.corbel("pack", "push", "web", "--target-namespace", "other", "--force"))
        let refusals = [
            ("bundle push 1.tar --public-key a.pub", "web 1.0.0 exists with other content"),
            ("bundle push a.pub --public-key a.pub", "is not a bundle"),
            ("bundle create a.key --key a.key --profile base", "a.key exists already"),
            ("bundle create 3.tar --key a.pub --profile base", "is not an Ed25519 private key"),
            ("bundle create 3.tar --key a.key --profile base --profile shop --platform linux/arm64", "is only for"),
            ("image push image registry.example/web:2 --platform linux/arm64", "is only for linux/amd64"),
            ("image push image", "does not name its image"),
            ("image push a.pub registry.example/edge:3", "is neither an OS image"),
            ("registry gc -n nope", "there is no project"),
        ]
        for (command, message) in refusals {
            let run = try await CommandLineRun(command.split(separator: " ").map { String($0) }, in: hub.directory)
            #expect(run.code == 1 && run.progress.contains(message), "\(command): \(run.progress)")
        }
        let forced = try await hub.corbel("bundle", "push", "1.tar", "--public-key", "a.pub", "--force")
        #expect(forced.results.contains("web-1.0.0 configured"), "\(forced.progress)")
        #expect(!forced.progress.contains("uploading"))
    }

    /// Pushes a bundle that `a.key` has signed, and leaves the check of its signature to the hub.
    private static func pushWithTrustedKeys(_ file: String, from source: String, to hub: TestHub) async throws {
        func trust(_ keys: String...) async throws {
            var text: [UInt8] = []
            for key in keys { text += try await LinuxFiles().read("\(source)/\(key)", limit: 4096) }
            var project = try #require(try await hub.client.find(Namespace.self, name: "default"))
            project.annotations["corbel.dev/bundle-keys"] = String(decoding: text, as: UTF8.self)
            _ = try await hub.client.update(project, by: "test")
        }
        #expect(try await hub.corbel("bundle", "push", file).progress.contains("trusts no key"))
        await #expect(throws: StatusError.self) { try await trust("a.key") }
        try await trust("b.pub")
        let untrusted = try await hub.corbel("bundle", "push", file, "--public-key", "\(source)/a.pub")
        #expect(untrusted.progress.contains("was not signed with a key in the annotation"), "\(untrusted.progress)")
        #expect(try await hub.client.list(Pack.self).isEmpty)
        try await trust("b.pub", "a.pub")
        #expect(try await hub.corbel("image", "push", "\(source)/image", "registry.example/web:stable").code == 1)
        try await succeeds(hub.corbel("bundle", "push", file))
        let renamed = try await hub.corbel("image", "push", "\(source)/image", "registry.example/web:other")
        #expect(renamed.progress.contains("only the content of signed bundles"), "\(renamed.progress)")
        // No cluster uses the profiles yet, but their content stays.
        let collected = try await hub.corbel("registry", "gc", "--grace-period", "0s", "--image-retention", "0s")
        #expect(collected.results.hasPrefix("unused blobs removed: 0"), "\(collected.results)\(collected.progress)")
    }

    private static func succeeds(_ run: CommandLineRun) async throws { try #require(run.code == 0, "\(run.progress)") }

    @Test("A bundle carries profiles, packs and images to another hub, which accepts only its key")
    func bundle() async throws {
        try await TestHub.run { source in
            let system = try await Self.fill(source)
            let keys = """
                for name in a b; do
                    openssl genpkey -algorithm ed25519 | tee $name.key | openssl pkey -pubout >$name.pub
                done
                """
            _ = try await SubprocessRunner().run(Command("sh", ["-c", keys], workingDirectory: source.directory))
            let create = { (profiles: [String]) in
                try await CommandLineRun(
                    ["bundle", "create", "1.tar", "--key", "a.key", "-o", "json"]
                        + profiles.flatMap { ["--profile", $0] },
                    in: source.directory, environment: ["HTTPS_PROXY": "http://proxy.example"])
            }
            #expect(try await create(["shop"]).progress.contains("name the infra profile too"))
            // The image is not at the hub, so the command turns to its registry.
            #expect(try await create(["base", "shop"]).progress.contains("HTTPS_PROXY must be"))
            try await Self.writeLayout(in: source)
            try await Self.succeeds(source.corbel("image", "push", "image", "registry.example/web:stable"))
            let created = try await create(["base", "shop:1.0.0"])
            try #require(
                created.code == 0 && created.progress.contains("made-up values: domain"), "\(created.progress)")
            let names = try created.json["items"]?.arrayValue?.compactMap { $0["name"]?.stringValue } ?? []
            #expect(Set(names).isSuperset(of: ["shop:1.0.0", "web:1.0.0", system, "registry.example/web:stable"]))

            try await TestHub.run { target in
                let (file, keys) = ("\(source.directory)/1.tar", source.directory)
                #expect(try await target.corbel("bundle", "push", file, "--public-key", "\(keys)/b.pub").code == 1)
                try await Self.pushWithTrustedKeys(file, from: keys, to: target)
                // The same bundle can be made there, so nothing is missing or changed.
                let again = try await target.corbel(
                    "bundle", "create", "2.tar", "--key", "\(keys)/a.key", "--profile", "base", "--profile", "shop",
                    "-o",
                    "json")
                #expect(again.results == created.results, "\(again.progress)")
            }
            try await Self.checkRefusals(at: source)
        }
    }

    @Test("An exported cluster has no approvals and no server's metadata, and applies to another hub with its chart")
    func export() async throws {
        try await TestHub.run { source in
            try await Self.fill(source)
            let cluster = Samples.cluster.replacing("1.0.0}]", with: "1.0.0}, {name: shop, version: 1.0.0}]")
            let more = "  variables: {domain: a.example}\n  update: {approvedRevision: \(Digest(of: []))}\n"
            try await Self.succeeds(source.corbel("apply", "--no-wait", "-f", "-", input: cluster + more))
            let printed = try await source.corbel("cluster", "export", "site")
            #expect(printed.results.contains("a.example") && printed.progress.contains("web-1.0.0"))
            for word in ["approvedRevision", "uid:", "resourceVersion", "managedFields", "\n  namespace:", "\nstatus:"]
            {
                #expect(!printed.results.contains(word))
            }
            try await Self.succeeds(source.corbel("cluster", "export", "site", "--out", "site"))
            try await TestHub.run { target in
                let system = "\(source.directory)/system.img"
                try await Self.succeeds(target.corbel("image", "push", system, "registry.example/edge:2.1.0"))
                try await Self.succeeds(target.corbel("apply", "--no-wait", "-f", "\(source.directory)/site"))
                try await Self.succeeds(target.corbel("cluster", "export", "site", "--out", "site"))
                #expect(try await target.corbel("cluster", "export", "site").results == printed.results)
            }
        }
    }
}
