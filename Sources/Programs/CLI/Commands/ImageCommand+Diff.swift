import ArgumentParser
import CorbelAPI
import Effects
import ImageFormat
import OCI
import Reports
import Revisions

extension ImageCommand {
    struct Diff: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print how much a host that has one image downloads to get another.",
            discussion: """
                Both are files of `corbel image build` or `corbel image kubernetes`. No hub is needed. \
                The command computes the patch as a hub would, which takes minutes if much has changed.

                  corbel image diff debian-1.0.0.img debian-1.0.1.img
                """)

        @Argument(help: "The image that the host has.", completion: .file())
        var old: String

        @Argument(help: "The image that it downloads.", completion: .file())
        var new: String

        @Option(name: [.short, .long], help: "The output format.")
        var output = OutputFormat.table

        func run(in context: CommandContext) async throws -> Int32 {
            let seed = try await verifiedImage(old, context)
            let image = try await verifiedImage(new, context)
            let delta = try await ImageDelta(to: image, from: [seed.bytes])
            let bytes = try await patch(to: image, from: seed, delta, context)?.fetchedBytes ?? delta.fetchedBytes
            let json: JSONValue = [
                "imageBytes": JSONValue(image.size), "chunkBytes": JSONValue(delta.fetchedBytes),
                "downloadBytes": JSONValue(bytes),
            ]
            let text =
                "A host downloads \(ByteCount.text(bytes)) of \(ByteCount.text(image.size)) "
                + "(\(bytes * 100 / image.size)%). Without a patch, it is \(ByteCount.text(delta.fetchedBytes)).\n"
            context.terminal.writeResult(output.render(json, text: text))
            return 0
        }

        /// An error names the file, since the command has two.
        private func verifiedImage(_ file: String, _ context: CommandContext) async throws -> ImageFile {
            let image = try await ImageFile.read(at: context.absolute(file), files: context.files)
            do {
                try await image.verifyContent()
            } catch let error as StatusError {
                throw UserFacingError("\(file): \(error.message)")
            }
            return image
        }

        /// Returns `nil` if a host would not get one.
        private func patch(
            to image: ImageFile, from seed: ImageFile, _ delta: ImageDelta, _ context: CommandContext
        ) async throws -> ImagePatch? {
            guard delta.fetchedBytes >= ImagePatch.threshold, delta.closestSeed != nil,
                try await PatchBuilder.supports(seed), try await PatchBuilder.supports(image)
            else { return nil }
            var layers: [Descriptor] = []
            context.terminal.writeProgress("computing a patch for \(ByteCount.text(delta.fetchedBytes))\n")
            try await PatchBuilder().build(to: image, from: seed.bytes) { segment, _ in layers.append(segment.layer) }
            return ImagePatch(layers, from: seed.bytes, for: delta) { _ in [] }
        }
    }
}
