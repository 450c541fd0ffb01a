import ArgumentParser
import CorbelAPI

/// The commands that a command line names, each a subcommand of the previous one: `corbel host approve`.
struct CommandPath {
    private var names: [String]
    /// Whether the last command has subcommands and none of them is named.
    private(set) var isGroup: Bool

    /// - Parameter words: The arguments after the program's name.
    /// - Throws: ``CommandFailure`` for an unknown command. The parser would report it as an unexpected argument, or
    ///   ask for options of the group's default command.
    init(_ words: [String], of root: any ParsableCommand.Type) throws(CommandFailure) {
        names = [root._commandName]
        var commands = root.configuration.subcommands
        var standard = root.configuration.defaultSubcommand
        for word in words.drop(while: { $0 == "help" }) {
            if commands.isEmpty || word.hasPrefix("-") { break }
            guard let command = commands.first(where: { $0._commandName == word }) else {
                throw Self.unknown(word, names, commands.filter { $0.configuration.shouldDisplay })
            }
            names.append(word)
            commands = command.configuration.subcommands
            standard = command.configuration.defaultSubcommand
        }
        // Options after a group belong to its default command.
        if words.contains(where: { $0.hasPrefix("-") }), let command = standard {
            names.append(command._commandName)
            commands = []
        }
        isGroup = !commands.isEmpty
    }

    /// The command line that prints the help of the last command.
    var help: String { ([names[0], "help"] + names.dropFirst()).joined(separator: " ") }

    private static func unknown(
        _ word: String, _ group: [String], _ commands: [any ParsableCommand.Type]
    ) -> CommandFailure {
        let path = group.joined(separator: " ")
        let known = commands.map { $0._commandName }
        // Such as `corbel status`, for `corbel rollout status`.
        let below = commands.filter { $0.configuration.subcommands.contains { $0._commandName == word } }
            .map { "`\(path) \($0._commandName) \(word)`" }
        let meant = below.isEmpty ? known.filter(word.isNear).map { "`\(path) \($0)`" } : below
        let others = group.count == 1 ? "; `kubectl` has others, and works with the same kubeconfig" : ""
        return CommandFailure(
            "there is no command `\(path) \(word)`",
            hint: meant.isEmpty
                ? "the commands are \(known.joined(separator: ", "))\(others)"
                : "did you mean \(meant.joined(separator: " or "))?")
    }
}
