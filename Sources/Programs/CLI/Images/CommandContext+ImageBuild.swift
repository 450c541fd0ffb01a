import APIMachinery
import Bundles
import CorbelAPI
import Effects
import EffectsLinux
import ImageBuilder
import ImageFormat
import KubeClient
import OCI
import Operations
import PKI
import Planning
import Reports
import ResourceClient
import YAML

extension CommandContext {
    /// Builds an image file with `body`, writes its pack beside it, and pushes both unless told not to.
    func buildImage(
        _ header: ImageHeader, as build: ImageBuildOptions, for options: GlobalOptions,
        _ body: (ImageWriter) async throws -> BuiltImage
    ) async throws -> Int32 {
        // Everything that can be refused is refused before the minutes that a build takes.
        let name = try Self.packName(of: header)
        let signer = try await signer(build.key)
        if !build.noPush { try await connected(options) { try await checkIsNew(header, at: $0) } }

        let file = build.out ?? "\(name).img"
        let packFile = (file.hasSuffix(".img") ? String(file.dropLast(".img".count)) : file) + ".yaml"
        for path in [file, packFile] where try await files.exists(absolute(path)) {
            throw UserFacingError("\(path) exists already", hint: "remove it, or name a new file with --out")
        }
        var writer = ImageWriter(
            header: header, path: absolute(file), key: signer, isForContainers: build.forContainers, files: files,
            commands: SubprocessRunner()
        ) { [progress] in progress.event($0) }
        writer.isFIPS = build.fips
        let image = try await body(writer)
        try await files.writeDurably(absolute(packFile), Array(image.pack.json.yamlText.utf8), mode: 0o644)
        progress.event("wrote \(file) and \(packFile)")

        if build.noPush {
            progress.event("to publish them, run: corbel image push \(file) && corbel apply -f \(packFile)")
        } else {
            try await connected(options) { try await publish(image, at: absolute(file), to: $0) }
        }
        let json: JSONValue = ["image": .string(image.uri), "file": .string(file), "pack": image.pack.json]
        terminal.writeResult(options.output.render(json, text: image.uri + "\n"))
        return 0
    }

    /// Returns the name of the image's Pack. Throws if a Pack or an image cannot have the header's name or version.
    private static func packName(of header: ImageHeader) throws -> String {
        let pack = Pack(of: header)
        if let error = Pack.definition.schema.validate(pack.json, old: nil, at: "").first {
            throw UserFacingError("\(error)", hint: "correct --name or --version")
        }
        guard ManifestReference(header.tag) == .tag(header.tag) else {
            throw UserFacingError(
                "--version: \"\(header.version)\" may have only letters, digits, '.', '-', '_' and '+'")
        }
        return pack.name
    }

    private func checkIsNew(_ header: ImageHeader, at connection: Connection) async throws {
        let (client, name) = (try await connection.discovering().client, Pack(of: header).name)
        guard let pack = try await client.find(Pack.self, namespace: connection.namespace, name: name),
            pack.adding(header.reference, of: header) == nil
        else { return }
        throw UserFacingError(
            "the pack \(header.name) \(header.version) exists already",
            hint: "build a new version; or pass --no-push, and apply the pack yourself, which updates its clusters")
    }

    private func publish(_ image: BuiltImage, at path: String, to connection: Connection) async throws {
        _ = try await withMirror(of: connection) { try await $0.push(path, files: files, as: nil) }
        var pack = image.pack
        pack.namespace = connection.namespace
        let client = try await connection.discovering().client
        let existing = try await client.find(Pack.self, namespace: pack.namespace, name: pack.name)
        if let joined = existing?.adding(image.uri, of: image.header) {
            guard joined.isFIPS == pack.isFIPS else {
                throw UserFacingError(
                    "only one of the two images of the pack \(pack.name) is a FIPS build",
                    hint: "build both with --fips, or neither")
            }
            pack.spec = joined.spec
            // A container image that only one architecture's file has must still come from a registry.
            pack.includedImages = joined.includedImages.filter(Set(image.pack.includedImages).contains)
            _ = try await client.apply(Unstructured(pack), by: ObjectApplier.fieldManager, force: true)
            progress.event("pack.\(APIGroup.corbel)/\(pack.name) now has an image for \(image.header.architecture) too")
            return
        }
        try await client.checkReplacement(by: pack, in: pack.namespace, isForced: false)
        _ = try await client.apply(Unstructured(pack), by: ObjectApplier.fieldManager, force: true)
        progress.event("pack.\(APIGroup.corbel)/\(pack.name) created")
    }
}
