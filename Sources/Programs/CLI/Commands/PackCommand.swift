import ArgumentParser

/// `corbel pack`.
struct PackCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pack", abstract: "Push and list packs.", subcommands: [Push.self, List.self])
}
