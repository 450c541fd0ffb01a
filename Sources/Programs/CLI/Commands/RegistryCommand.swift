import Administration
import ArgumentParser
import CorbelAPI
import Revisions

/// `corbel registry`: maintains the hub's registry.
struct RegistryCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "registry", abstract: "Maintain the hub's registry.",
        discussion: """
              corbel registry gc --dry-run
            """, subcommands: [Collect.self])

    struct Collect: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "gc", abstract: "Remove the images and blobs that nothing uses.",
            discussion: """
                Content is kept while a pack, a profile, a revision or a snapshot of its project uses it. The hub \
                collects garbage every hour by itself.

                  corbel registry gc --dry-run
                  corbel registry gc --all-namespaces --grace-period 10m
                """)

        @OptionGroup var options: GlobalOptions

        @Flag(name: [.customShort("A"), .customLong("all-namespaces")], help: "Collect in all projects.")
        var isForAllProjects = false

        @Flag(name: .customLong("dry-run"), help: "List the images and blobs without removing them.")
        var isDryRun = false

        @Option(
            name: .customLong("grace-period"),
            help: ArgumentHelp(
                "Keep blobs that were pushed within this time; a short one can break a running push or update. "
                    + "(default: \(Garbage.gracePeriod.goNotation))", valueName: "duration"),
            transform: { try DurationArgument($0) })
        var gracePeriod = DurationArgument(Garbage.gracePeriod)

        @Option(
            name: .customLong("image-retention"),
            help: ArgumentHelp(
                "Keep images that were used or pushed within this time. (default: the hub's setting)",
                valueName: "duration"),
            transform: { try DurationArgument($0) })
        var imageRetention: DurationArgument?

        func run(in context: CommandContext) async throws -> Int32 {
            let garbage = try await context.connected(options) {
                try await $0.administration.collectGarbage(
                    in: isForAllProjects ? nil : $0.namespace, gracePeriod: gracePeriod.duration,
                    imageRetention: imageRetention?.duration, isDryRun: isDryRun)
            }
            let lines = garbage.blobs.map { "\($0.project)  \($0.digest)  \(ByteCount.text($0.size))\n" }
            let total = ByteCount.text(garbage.size)
            let summary = "unused blobs \(isDryRun ? "to remove" : "removed"): \(lines.count), \(total)\n"
            let images = garbage.images.map { "image \($0)\n" }.joined()
            context.terminal.writeResult(options.output.render(garbage.json, text: images + lines.joined() + summary))
            if imageRetention == nil || gracePeriod.duration == Garbage.gracePeriod {
                context.progress.event(
                    "recently pushed or used content is kept; to free it, shorten both periods, "
                        + "such as with --grace-period 1m --image-retention 1m, while nothing is being pushed")
            }
            return 0
        }
    }
}
