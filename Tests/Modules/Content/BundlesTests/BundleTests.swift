import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import OCI
import PKI
import Registry
import TestSupport
import Testing

@testable import Bundles

/// Three registries: a public one, that of a connected hub, and that of a hub without internet access.
private struct Registries {
    static let platforms = ["linux/amd64"]

    let directory: String
    let files = LinuxFiles()
    let signer = Signer()
    let upstream: Registry
    let connected: ImageMirror
    let isolated: ImageMirror

    init(in directory: String) {
        let registry = { (name: String) in
            Registry(
                directory: "\(directory)/\(name)", files: LinuxFiles(), time: SystemClock(), random: SystemRandom())
        }
        self.directory = directory
        upstream = registry("upstream")
        connected = ImageMirror(store: registry("connected"), project: "build")
        isolated = ImageMirror(store: registry("isolated"), project: "shop")
    }

    /// Publishes an image for two platforms, whose versions share a layer. Returns its index.
    @discardableResult
    func publish(_ version: String) async throws -> ImageManifest {
        let repository = try #require(Repository("team/web"))
        var entries: [JSONValue] = []
        for architecture in ["amd64", "arm64"] {
            let platform: JSONValue = ["os": "linux", "architecture": .string(architecture)]
            let configuration = try await upstream.writeBlob(
                platform.encoded, as: MediaType("application/vnd.oci.image.config.v1+json"), in: repository)
            var layers: [JSONValue] = []
            for text in ["base of \(architecture)", "layer \(version) of \(architecture)"] {
                let type = MediaType("application/vnd.oci.image.layer.v1.tar")
                layers.append(try await upstream.writeBlob(Array(text.utf8), as: type, in: repository).json)
            }
            let json: JSONValue = ["schemaVersion": 2, "config": configuration.json, "layers": .array(layers)]
            let manifest = try ImageManifest(bytes: json.encoded)
            try await upstream.writeManifest(manifest, tag: nil, in: repository)
            var entry = manifest.descriptor
            entry.platform = platform
            entries.append(entry.json)
        }
        let json: JSONValue = ["schemaVersion": 2, "manifests": .array(entries)]
        let index = try ImageManifest(bytes: json.encoded)
        try await upstream.writeManifest(index, tag: version, in: repository)
        return index
    }

    /// Publishes a signature under cosign's tag, or else as a referrer.
    func sign(_ subject: Descriptor, isTagged: Bool) async throws -> ImageManifest {
        let repository = try #require(Repository("team/web"))
        let blob = try await upstream.writeBlob(Array("signs \(subject.digest)".utf8), as: .bytes, in: repository)
        var json: JSONValue = ["schemaVersion": 2, "config": blob.json, "layers": []]
        if !isTagged { json["subject"] = subject.json }
        let signature = try ImageManifest(bytes: json.encoded)
        let tag = isTagged ? "sha256-\(subject.digest.hexadecimal).sig" : nil
        try await upstream.writeManifest(signature, tag: tag, in: repository)
        return signature
    }

    /// Writes a bundle with a version of the image, and returns its path.
    func write(_ version: String, since base: String? = nil) async throws -> String {
        try await publish(version)
        let name = try #require(ImageReference("quay.io/team/web:\(version)"))
        let image = try await connected.image(name, platforms: Self.platforms) { [upstream] _ in upstream }
        let earlier = if let base { try await open(base) } else { AirGapBundle?.none }
        try await BundleWriter(mirror: connected, files: files, signer: signer, time: SystemClock()).write(
            BundleContents(packs: [], profiles: [ClusterProfile(name: "shop")], platforms: Self.platforms),
            images: [image], since: earlier, to: "\(directory)/\(version).tar")
        return "\(directory)/\(version).tar"
    }

    func open(_ path: String) async throws -> AirGapBundle {
        try await AirGapBundle(path: path, files: files, verifier: try signer.verifier)
    }

    func push(_ path: String) async throws { try await open(path).push(to: isolated) }

    func run(_ program: String, _ arguments: String...) async throws {
        let result = try await SubprocessRunner().run(Command(program, arguments, workingDirectory: directory))
        try #require(result.isSuccess, "\(program): \(result.failureReason)")
    }
}

@Suite("Bundles")
struct BundleTests {
    @Test("The container images of a bundle can be copied into a cache, under their tags")
    func copyImages() async throws {
        try await ScratchDirectory.with { directory in
            let registries = Registries(in: directory)
            try await registries.open(try await registries.write("1"))
                .copyImages(to: registries.isolated, imageFilesTo: .content(of: "systems")) { _ in }
            let mirror = try #require(Repository("shop/quay.io/team/web"))
            let index = try await registries.publish("1")
            #expect(try await registries.isolated.store.manifest(.tag("1"), in: mirror) == index)
        }
    }

    @Test("Signatures travel with their image and its platform", arguments: ["bundle", "layout", "registry"])
    func signatures(way: String) async throws {
        try await ScratchDirectory.with { directory in
            let registries = Registries(in: directory)
            let index = try await registries.publish("1")
            let tagged = try await registries.sign(index.descriptor, isTagged: true)
            let referrer = try await registries.sign(index.manifests[0], isTagged: false)
            let nested = try await registries.sign(referrer.descriptor, isTagged: false)
            _ = try await registries.sign(index.manifests[1], isTagged: true)
            let (path, name) = (try await registries.write("1"), try #require(ImageReference("quay.io/team/web:1")))
            let target = registries.isolated
            switch way {
            case "bundle": try await registries.push(path)
            case "layout": _ = try await target.push(path, files: registries.files, as: name)
            default: _ = try await target.copy(name, from: registries.upstream, as: name, platforms: ["linux/amd64"])
            }
            let arrived = try await target.store.attachments(
                of: [index.digest] + index.manifests.map(\.digest), in: try #require(name.mirror(in: "shop")))
            #expect(arrived.map(\.root) == [tagged, referrer, nested])
        }
    }

    @Test("An installer outlasts garbage collection")
    func storesInstaller() async throws {
        try await ScratchDirectory.with { directory in
            let (files, registry) = (LinuxFiles(), Registries(in: directory).upstream)
            try await files.writeDurably("\(directory)/a.iso", [1, 2, 3], mode: 0o600)
            let pushed = try await ImageMirror(store: registry, project: "shop")
                .pushInstaller("\(directory)/a.iso", files: files, as: "a")
            #expect(try await registry.collectGarbage(in: "shop", keeping: [], gracePeriod: .zero).isEmpty)
            #expect(try await registry.installer("a", of: "shop") == pushed)
            let bytes = try await registry.bytes(ofBlob: pushed.file.digest, in: .installers(of: "shop"), limit: 3)
            #expect(bytes == [1, 2, 3])
        }
    }

    @Test("Each bundle needs those before it, and an index arrives with its digest and only the wanted platform")
    func incremental() async throws {
        try await ScratchDirectory.with { directory in
            let registries = Registries(in: directory)
            let first = try await registries.write("1")
            let second = try await registries.write("2", since: first)
            let third = try await registries.write("3", since: second)
            let text = String(decoding: try await registries.files.read(third, limit: 1 << 20), as: UTF8.self)
            #expect(text.contains("layer 3 of amd64") && !text.contains("base of") && !text.contains("of arm64"))

            #expect(await effectError { try await registries.push(third) }?.message.contains("first push") == true)
            let refusal = StatusError(.invalid, "the hub refuses a profile")
            await #expect(throws: refusal) {
                try await registries.open(first).push(to: registries.isolated) { throw refusal }
            }
            #expect(try await !registries.files.exists("\(directory)/isolated"))
            for path in [first, third, third] { try await registries.push(path) }
            let (store, mirror) = (registries.isolated.store, try #require(Repository("shop/quay.io/team/web")))
            let index = try await registries.publish("3")
            #expect(try await store.manifest(.tag("3"), in: mirror) == index)
            #expect(try await store.manifests(from: index, in: mirror).count == 2)
        }
    }

    @Test(
        "A changed bundle is refused, and nothing is stored",
        arguments: [
            ("layer 1 of amd64", "the blob"), ("quay.io/team/web:1", "not signed with this key"),
            ("ClusterProfile", "its profiles and packs"), ("image.layer.v1.tar", "the manifest"),
            ("oci-layout", "no tar header"), ("", "its end is missing"),
        ])
    func damage(place: String, message: String) async throws {
        try await ScratchDirectory.with { directory in
            let registries = Registries(in: directory)
            let path = try await registries.write("1")
            var bytes = try await registries.files.read(path, limit: 1 << 20)
            if place.isEmpty {
                bytes.removeLast(1500)
            } else {
                bytes[try #require(bytes.firstRange(of: Array(place.utf8))).lowerBound] ^= 1
            }
            try await registries.files.writeDurably(path, bytes, mode: 0o644)
            let error = await effectError { try await registries.push(path) }
            #expect(error?.code == .corrupt && error?.message.contains(message) == true, "\(error?.message ?? "")")
            #expect(try await !registries.files.exists("\(directory)/isolated"))
        }
    }

    @Test("tar, openssl and skopeo read a bundle, and the layouts that they write can be pushed")
    func stockTools() async throws {
        try await ScratchDirectory.with { directory in
            let registries = Registries(in: directory)
            _ = try await registries.write("1")
            let key = try registries.signer.verifier.pem.bytes
            try await registries.files.writeDurably("\(directory)/key.pub", key, mode: 0o644)
            try await registries.files.makeDirectory("\(directory)/layout", mode: 0o755)
            try await registries.run("tar", "-xf", "1.tar", "-C", "layout")
            try await registries.run("tar", "--format=pax", "-cf", "pax.tar", "-C", "layout", ".")
            try await registries.run(
                "openssl", "pkeyutl", "-verify", "-rawin", "-pubin", "-inkey", "key.pub", "-in", "layout/index.json",
                "-sigfile", "layout/index.json.sig")
            try await registries.run(
                "skopeo", "--insecure-policy", "--override-arch=amd64", "copy", "oci-archive:1.tar:quay.io/team/web:1",
                "oci-archive:skopeo.tar:quay.io/team/web:1")
            for source in ["layout", "pax.tar", "skopeo.tar"] {
                let pushed = try await registries.isolated.push(
                    "\(directory)/\(source)", files: registries.files, as: nil)
                #expect(pushed.map(\.tag) == ["1"], "\(source)")
            }
        }
    }

    @Test("A tar header keeps sizes on both sides of 8 GiB", arguments: [0, 513, (1 << 33) - 1, 1 << 33] as [Int64])
    func largeMembers(size: Int64) {
        let header = TarHeader(name: "blob", size: size)
        #expect(TarHeader(header.block) == header)
    }
}
