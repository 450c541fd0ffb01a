import ArgumentParser
import CorbelAPI
import Effects
import ImageFormat
import Revisions

extension ImageCommand {
    struct Diff: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print how much a host that has one image downloads to get another.",
            discussion: """
                Both are files of `corbel image build` or `corbel image kubernetes`. No hub is needed.

                  corbel image diff debian-1.0.0.img debian-1.0.1.img
                """)

        @Argument(help: "The image that the host has.", completion: .file())
        var old: String

        @Argument(help: "The image that it downloads.", completion: .file())
        var new: String

        @Option(name: [.short, .long], help: "The output format.")
        var output = OutputFormat.table

        func run(in context: CommandContext) async throws -> Int32 {
            let seed = try await ImageFile.read(at: context.absolute(old), files: context.files)
            let image = try await ImageFile.read(at: context.absolute(new), files: context.files)
            let delta = try await ImageDelta(to: image, from: [seed.bytes])
            let json: JSONValue = [
                "imageBytes": JSONValue(image.size), "downloadBytes": JSONValue(delta.fetchedBytes),
                "requests": JSONValue(delta.requestCount),
            ]
            let text =
                "A host downloads \(ByteCount.text(delta.fetchedBytes)) of \(ByteCount.text(image.size)) "
                + "(\(delta.fetchedBytes * 100 / image.size)%), in \(delta.requestCount) requests.\n"
            context.terminal.writeResult(output.render(json, text: text))
            return 0
        }
    }
}
