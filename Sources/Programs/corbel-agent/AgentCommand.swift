/// A command from the command line. There are so few that the agent links no library to parse them.
enum AgentCommand: Sendable, Hashable {
    case run(configuration: String)
    case version
    case help

    static let usage = """
        The agent of an edge host: registers the host with its hub, and carries out the host's tasks.

        USAGE: corbel-agent run --config FILE
               corbel-agent version
               corbel-agent help

        run             Run the agent until it receives SIGTERM or SIGINT.
          --config FILE   The configuration, a JSON file.
        version         Show the version of this program.
        help, --help    Show this text.

        """

    /// - Parameter words: The arguments, without the program's name.
    init(_ words: [String]) throws(UsageError) {
        guard let first = words.first else { throw UsageError("a command is missing") }
        let rest = Array(words.dropFirst())
        if words.contains(where: { $0 == "--help" || $0 == "-h" }) || words == ["help"] {
            self = .help
            return
        }
        switch first {
        case "run": self = .run(configuration: try Self.configuration(rest))
        case "version", "--version":
            if let word = rest.first { throw UsageError("version: unexpected argument \"\(word)\"") }
            self = .version
        default: throw UsageError("unknown command \"\(first)\"")
        }
    }

    private static func configuration(_ words: [String]) throws(UsageError) -> String {
        var found: String?
        var rest = words[...]
        while let word = rest.popFirst() {
            let value: String?
            if word == "--config" {
                value = rest.popFirst()
            } else if word.hasPrefix("--config=") {
                value = String(word.dropFirst("--config=".count))
            } else {
                throw UsageError("run: unknown option \"\(word)\"")
            }
            guard let value, !value.isEmpty, !value.hasPrefix("--") else {
                throw UsageError("run: --config requires a file")
            }
            guard found == nil else { throw UsageError("run: --config is given twice") }
            found = value
        }
        guard let found else { throw UsageError("run: --config FILE is missing") }
        return found
    }
}

/// The error for an invalid command line.
struct UsageError: Error, Hashable {
    let message: String

    init(_ message: String) { self.message = message }
}
