import CloudConfig
import CloudConfigRunner
import CorbelAPI
import Daemon

/// The parsed command line. The agent does not link ArgumentParser, which depends on Foundation.
enum AgentCommand: Sendable, Hashable {
    case run(configuration: String, logFormat: LogFormat = .text)
    case stage(StageName)
    case site
    case persistentPaths
    case startHub
    case shutdown(timeout: Duration, backIn: Duration)
    case install(medium: String)
    case readCIData(directory: String)
    case version(isJSON: Bool = false)
    case help

    static let usage = """
        The agent of an edge host: registers the host with its hub, and runs the host's tasks.

        USAGE: corbel-agent run --config FILE [--log-format text|json]
               corbel-agent stage NAME
               corbel-agent site
               corbel-agent persistent-paths
               corbel-agent install DIRECTORY
               corbel-agent cidata DIRECTORY
               corbel-agent start-hub
               corbel-agent shutdown [--timeout DURATION] [--back-in DURATION]
               corbel-agent version [-o json]
               corbel-agent help

        run             Run the agent until it receives SIGTERM or SIGINT.
          --config FILE         The configuration, a JSON file.
          --log-format FORMAT   text, or json for one object per line. (default: text)
        stage           Run the steps of a stage, such as boot. The system does this at each boot.
        site            Write the files of the site properties. The system does this at each boot.
        persistent-paths
                        Print the paths that this host keeps besides the defaults. Each boot mounts them.
        install         Install this machine from an installer's directory. The installer's ISO does this.
        cidata          Merge a cidata volume into the user data in a data directory. A new host does this.
        start-hub       Start an empty hub that this host's cluster can move to, and print its kubeconfig.
        shutdown        Shut down the site of this control-plane host in order. A worker shuts down alone.
          --timeout DURATION    The time after which all hosts are off. (default: 5m)
          --back-in DURATION    The time after which the hub raises an alert. (default: 24h)
        version         Show the version of this program, and with -o json also its capabilities.
        help, --help    Show this text.

        """

    /// - Parameter words: The arguments, without the program's name.
    init(_ words: [String]) throws(UsageError) {
        guard let first = words.first else { throw UsageError("a command is missing") }
        let arguments = Array(words.dropFirst())
        if words.contains(where: { $0 == "--help" || $0 == "-h" }) || words == ["help"] {
            self = .help
            return
        }
        switch first {
        case "run": self = try Self.parseRun(arguments)
        case "stage": self = try Self.parseStage(arguments)
        case "site":
            if let word = arguments.first { throw UsageError("site: unexpected argument \"\(word)\"") }
            self = .site
        case "persistent-paths":
            if let word = arguments.first { throw UsageError("persistent-paths: unexpected argument \"\(word)\"") }
            self = .persistentPaths
        case "start-hub":
            if let word = arguments.first { throw UsageError("start-hub: unexpected argument \"\(word)\"") }
            self = .startHub
        case "shutdown": self = try Self.parseShutdown(arguments)
        case "install": self = .install(medium: try Self.directory(in: arguments, of: first))
        case "cidata": self = .readCIData(directory: try Self.directory(in: arguments, of: first))
        case "version", "--version":
            let isJSON = arguments == ["-o", "json"]
            if !isJSON, let word = arguments.first { throw UsageError("version: unexpected argument \"\(word)\"") }
            self = .version(isJSON: isJSON)
        default: throw UsageError("unknown command \"\(first)\"")
        }
    }

    private static func parseStage(_ words: [String]) throws(UsageError) -> AgentCommand {
        guard words.count == 1, let stage = StageName(rawValue: words[0]), HostStages.standalone.contains(stage) else {
            let names = HostStages.standalone.map(\.rawValue).joined(separator: ", ")
            throw UsageError("stage: NAME must be one of \(names)")
        }
        return .stage(stage)
    }

    private static func directory(in words: [String], of command: String) throws(UsageError) -> String {
        guard words.count == 1, words[0].hasPrefix("/") else {
            throw UsageError("\(command): DIRECTORY must be one absolute path")
        }
        return words[0]
    }

    private static func parseShutdown(_ words: [String]) throws(UsageError) -> AgentCommand {
        var durations = ["--timeout": SiteShutdown.usualTimeout, "--back-in": SiteShutdown.usualAbsence]
        for (name, text) in try Self.options(Array(durations.keys), in: words, of: "shutdown") {
            guard let duration = Duration(goNotation: text) else {
                throw UsageError("shutdown: \(name) must be a duration such as 90s or 12h, not \"\(text)\"")
            }
            durations[name] = duration
        }
        return .shutdown(timeout: durations["--timeout"] ?? .zero, backIn: durations["--back-in"] ?? .zero)
    }

    private static func parseRun(_ words: [String]) throws(UsageError) -> AgentCommand {
        let options = try Self.options(["--config", "--log-format"], in: words, of: "run")
        guard let configuration = options["--config"] else { throw UsageError("run: --config FILE is missing") }
        guard let name = options["--log-format"] else { return .run(configuration: configuration) }
        guard let format = LogFormat(rawValue: name) else {
            throw UsageError("run: --log-format must be text or json, not \"\(name)\"")
        }
        return .run(configuration: configuration, logFormat: format)
    }

    /// Returns the values of options that are written as `--name value` or `--name=value`.
    private static func options(
        _ names: [String], in words: [String], of command: String
    ) throws(UsageError) -> [String: String] {
        var values: [String: String] = [:]
        var remaining = words[...]
        while let word = remaining.popFirst() {
            let name = String(word.prefix { $0 != "=" })
            guard names.contains(name) else { throw UsageError("\(command): unknown option \"\(word)\"") }
            let value = name == word ? remaining.popFirst() : String(word.dropFirst(name.count + 1))
            guard let value, !value.isEmpty, !value.hasPrefix("--") else {
                throw UsageError("\(command): \(name) requires a value")
            }
            guard values.updateValue(value, forKey: name) == nil else {
                throw UsageError("\(command): \(name) is given twice")
            }
        }
        return values
    }
}

/// The error for an invalid command line.
struct UsageError: Error, Hashable {
    let message: String

    init(_ message: String) { self.message = message }
}
