import ArgumentParser
import CorbelAPI

/// `corbel profile`.
struct ProfileCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "profile",
        abstract: "List, patch and export cluster profiles, and set their version in many clusters.",
        discussion: "To create or change a profile, use the console or `corbel apply`.\n  corbel profile list",
        subcommands: [List.self, Outdated.self, UpgradeProfile.self, SetProfile.self, Export.self])

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the profiles of a project.", discussion: "  corbel profile list")

        @OptionGroup var options: ListingOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.list(ClusterProfile.groupKind, "profiles", options)
        }
    }
}
