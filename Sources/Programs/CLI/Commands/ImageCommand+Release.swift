import ArgumentParser
import CorbelAPI
import KubeClient
import Planning
import ResourceClient

extension ImageCommand {
    struct Release: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "End the quarantine of an OS image, and resume the updates that it has paused.",
            discussion: "  corbel get quarantines\n  corbel image release image-0123456789ab")

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The ImageQuarantine.")
        var name: String

        func validate() throws {
            guard name.allSatisfy({ $0 != "/" && $0 != ":" }) else {
                throw ValidationError("\(name) is not the name of a quarantine; `corbel get quarantines` lists them")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let key = ImageQuarantine.key(namespace: connection.namespace, name: name)
                let patch = ImageQuarantine.mergePatch { $0.isReleased = true }
                let released = try await connection.client.amend(key) { _ in patch }
                context.report("released", ImageQuarantine(released), options.output)
                return 0
            }
        }
    }
}
