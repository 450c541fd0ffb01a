import ArgumentParser
import CorbelAPI
import Reports

/// The command and subcommands on a command line, such as `corbel host approve`.
struct CommandPath {
    private var names: [String]
    /// Whether the last command has subcommands and none of them was given.
    private(set) var isGroup: Bool

    /// - Parameter words: The arguments after the program's name.
    /// - Throws: ``UserFacingError`` for an unknown command. The parser would report it as an unexpected argument, or
    ///   report missing options of the group's default command.
    init(_ words: [String], of root: any ParsableCommand.Type) throws(UserFacingError) {
        names = [root._commandName]
        var commands = root.configuration.subcommands
        var defaultCommand = root.configuration.defaultSubcommand
        for word in words.drop(while: { $0 == "help" }) {
            if commands.isEmpty || word.hasPrefix("-") { break }
            guard let command = commands.first(where: { $0._commandName == word }) else {
                throw Self.unknown(word, names, commands.filter { $0.configuration.shouldDisplay })
            }
            names.append(word)
            commands = command.configuration.subcommands
            defaultCommand = command.configuration.defaultSubcommand
        }
        // Options after a group belong to its default command.
        if words.contains(where: { $0.hasPrefix("-") }), let command = defaultCommand {
            names.append(command._commandName)
            commands = []
        }
        isGroup = !commands.isEmpty
    }

    /// The command line that prints the help of the last command.
    var help: String { ([names[0], "help"] + names.dropFirst()).joined(separator: " ") }

    private static func unknown(
        _ word: String, _ group: [String], _ commands: [any ParsableCommand.Type]
    ) -> UserFacingError {
        let path = group.joined(separator: " ")
        let known = commands.map { $0._commandName }
        // Suggest `corbel rollout status` for `corbel status`.
        let nested = commands.filter { $0.configuration.subcommands.contains { $0._commandName == word } }
            .map { "`\(path) \($0._commandName) \(word)`" }
        let suggestions = nested.isEmpty ? known.filter(word.isNear).map { "`\(path) \($0)`" } : nested
        let others = group.count == 1 ? "; for others, use `kubectl` with the same kubeconfig" : ""
        return UserFacingError(
            "there is no command `\(path) \(word)`",
            hint: suggestions.isEmpty
                ? "the commands are \(known.joined(separator: ", "))\(others)"
                : "did you mean \(suggestions.joined(separator: " or "))?")
    }
}
