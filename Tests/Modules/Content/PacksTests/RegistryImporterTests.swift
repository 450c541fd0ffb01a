import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import Networking
import OCI
import Registry
import TestSupport
import Testing
import Workers

@testable import Packs

@Suite("External registries", .timeLimit(.minutes(1)))
struct RegistryImporterTests {
    private static let web = PackReference(json: ["name": "web", "version": "1.0.0"])

    private func withStore(_ body: (Registry) async throws -> Void) async throws {
        try await ScratchDirectory.with { directory in
            try await body(
                Registry(directory: directory, files: LinuxFiles(), time: SystemClock(), random: SystemRandom()))
        }
    }

    private func importer(_ store: Registry, _ http: ScriptedHTTPClient) -> RegistryImporter {
        RegistryImporter(store: store, workers: .inProcess, time: SystemClock()) { identity in
            RemoteHTTPClient(identity, policy: .resolvingNames(to: "93.184.215.14")) { _ in http }
        }
    }

    private func registry(_ url: String) -> PackRegistry {
        var registry = PackRegistry(namespace: "north", name: "ours")
        registry.url = url
        return registry
    }

    /// Returns a Helm repository that redirects requests for packages to `storage`.
    private func repository(of package: [UInt8], digest: Digest, storage: String) -> ScriptedHTTPClient {
        let index = """
            entries:
              web:
              - {version: 1.0.0, urls: [web-1.0.0.tgz], digest: '\(digest.hexadecimal)'}
              - {version: 1.10.0, urls: [web-1.10.0.tgz]}
            """
        return ScriptedHTTPClient { request in
            switch request.url {
            case "https://charts.example/a/index.yaml": HTTPResponse(status: 200, body: Array(index.utf8))
            case "https://charts.example/a/web-1.0.0.tgz":
                HTTPResponse(status: 302, headers: [HTTPRequest.Header("Location", storage)])
            default: HTTPResponse(status: 200, body: package)
            }
        }
    }

    @Test("A chart is imported by the catalogue, and only the repository gets the credentials")
    func importsFromHelmRepository() async throws {
        let package = try await SampleChart.package("web")
        let http = repository(of: package, digest: Digest(of: package), storage: "https://storage.example/1")
        var source = registry("https://charts.example/a/")
        source.secretName = "login"
        var secret = Secret(namespace: "north", name: "login")
        secret.encodedData = ["username": "YQ==", "password": "Yg=="]
        try await withStore { store in
            let synced = try await importer(store, http).sync(source, credentials: secret)
            #expect(synced.packCount == 1 && synced.versionCount == 2)
            #expect(try await PackCatalog(of: synced, in: store)?.entries.map(\.version) == ["1.10.0", "1.0.0"])

            let pack = try await importer(store, http).pack(Self.web, from: synced, credentials: secret)
            #expect(pack.name == "ours.web-1.0.0" && pack.namespace == "north" && pack.registry == "ours")
            #expect(pack.blobs.map(\.digest) == [Digest(of: package).description])
            #expect(try await store.size(ofBlob: Digest(of: package), in: .content(of: "north")) != nil)
            #expect(http.calls.map { $0.headers.map(\.value) } == [["Basic YTpi"], ["Basic YTpi"], []])
        }
    }

    @Test(
        "A package is refused if it differs from the index, or if the hub must not connect to its server",
        arguments: [
            ("https://storage.example/1", "differs"), ("http://storage.example/1", "only to https"),
            ("https://a@127.0.0.1/", "user name"), ("//127.0.0.1:7443/", "no public address"),
            ("https://storage.example:99999/", "not valid"),
        ])
    func refusesPackage(storage: String, message: String) async throws {
        let http = repository(of: try await SampleChart.package("web"), digest: Digest(of: []), storage: storage)
        try await withStore { store in
            let error = await #expect(throws: StatusError.self) {
                try await importer(store, http).pack(
                    Self.web, from: registry("https://charts.example/a"), credentials: nil)
            }
            #expect(error?.message.contains(message) == true, "\(error?.message ?? "")")
        }
    }

    @Test("An OS image is imported with its tag, and a container image is refused", arguments: [true, false])
    func importsSystemImage(isSystemImage: Bool) async throws {
        let (image, file) = (try #require(ImageReference("r.example/shop/os:1")), Array("slot".utf8))
        var json: JSONValue = [
            "schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json",
            "config": ["mediaType": "a/b", "digest": .string("\(Digest(of: file))"), "size": 4],
            "layers": [["mediaType": "a/b", "digest": .string("\(Digest(of: file))"), "size": 4]],
        ]
        json["artifactType"] = isSystemImage ? .string("\(MediaType.systemImage)") : nil
        let manifest = json.encoded
        let http = ScriptedHTTPClient { HTTPResponse(status: 200, body: $0.url.hasSuffix("/1") ? manifest : file) }
        try await withStore { store in
            let result: Void? = try? await importer(store, http)
                .importSystemImage(image, into: "north", credentials: nil, caBundle: "")
            let stored = try await store.manifest(.tag("1"), in: try #require(image.mirror(in: "north")))
            #expect((result != nil) == isSystemImage && (stored != nil) == isSystemImage)
        }
    }

    @Test("A pack that was pushed is imported from an OCI registry as it was")
    func importsPack() async throws {
        var draft = PackDraft(
            chart: try await Chart(package: await SampleChart.package("web"), commands: SubprocessRunner()))
        draft.override(name: nil, version: nil, layer: .csi)
        draft.add(manifest: String(repeating: "#", count: 300_000), named: "large")
        let repository = try #require(Repository("south/packs/web"))
        try await withStore { store in
            _ = try await draft.push(to: store, project: "south")
            let http = ScriptedHTTPClient { request in
                let last = String(request.url.split(separator: "/").last ?? "")
                #expect(request.url.hasPrefix("https://hub.example/v2/south/packs/web/"))
                let body: [UInt8]? =
                    if let digest = Digest(last) {
                        try await store.bytes(ofBlob: digest, in: repository, limit: 1 << 20)
                    } else {
                        try await store.manifest(.tag(last), in: repository)?.bytes
                    }
                return HTTPResponse(status: body == nil ? 404 : 200, body: body ?? [])
            }
            var pack = try await importer(store, http)
                .pack(Self.web, from: registry("oci://hub.example/south/packs"), credentials: nil)
            pack.registry = nil
            #expect(pack.spec == draft.pack.spec && pack.blobs.count == 2)
            for digest in pack.blobs.compactMap({ Digest($0.digest) }) {
                #expect(try await store.size(ofBlob: digest, in: .content(of: "north")) != nil)
            }
        }
    }
}
