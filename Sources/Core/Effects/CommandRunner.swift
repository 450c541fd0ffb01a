import APICore

/// A program to run, with its arguments, environment and input.
public struct Command: Sendable, Hashable {
    /// The default environment of a command: the system directories, and messages in a fixed language.
    public static let plainEnvironment = [
        "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C",
    ]

    /// An absolute path, or a name that is looked up in the `PATH` of ``environment``.
    public var program: String
    public var arguments: [String]
    /// The complete environment: nothing is inherited.
    public var environment: [String: String]
    /// The directory in which the program starts; `nil` for the current one.
    public var workingDirectory: String?
    /// The bytes that the program reads from its standard input.
    public var input: [UInt8]
    /// The number of bytes kept of each of the program's outputs; the rest is read and dropped.
    public var outputLimit: Int
    /// How long the program may run before its whole process group is killed.
    public var timeout: Duration

    public init(
        _ program: String, _ arguments: [String] = [], environment: [String: String] = Command.plainEnvironment,
        workingDirectory: String? = nil, input: [UInt8] = [], outputLimit: Int = 1 << 20,
        timeout: Duration = .seconds(60)
    ) {
        self.program = program
        self.arguments = arguments
        self.environment = environment
        self.workingDirectory = workingDirectory
        self.input = input
        self.outputLimit = outputLimit
        self.timeout = timeout
    }
}

/// The result of a command that has ended.
public struct CommandResult: Sendable, Hashable {
    public enum Termination: Sendable, Hashable, CustomStringConvertible {
        case exited(Int32)
        case signalled(Int32)

        /// The words after "ended with", such as `exit status 1`.
        public var description: String {
            switch self {
            case .exited(let status): "exit status \(status)"
            case .signalled(let number): "signal \(number)"
            }
        }
    }

    public var termination: Termination
    public var output: [UInt8]
    public var errorOutput: [UInt8]
    /// Whether one of the outputs was longer than the command's limit.
    public var isTruncated: Bool

    public init(
        _ termination: Termination, output: [UInt8] = [], errorOutput: [UInt8] = [], isTruncated: Bool = false
    ) {
        self.termination = termination
        self.output = output
        self.errorOutput = errorOutput
        self.isTruncated = isTruncated
    }

    public var isSuccess: Bool { termination == .exited(0) }
}

extension CommandResult {
    /// The reason for the failure in one line: the last line of the output is usually the most informative.
    ///
    /// The last line of kubeadm only says how to learn more, so the line before it is used. Failed preflight checks
    /// have lines of their own, which take precedence.
    public var failureReason: String {
        let lines = String(repairing: errorOutput.suffix(16 << 10)).split(whereSeparator: \.isNewline)
            .map(Self.plain).filter { !$0.isEmpty && !$0.hasPrefix("To see the stack trace of this error") }
        let checks = lines.filter { $0.hasPrefix("[ERROR ") }
        guard checks.isEmpty else { return String(checks.joined(separator: "; ").prefix(1000)) }
        guard let last = lines.last, last.count > 400 else { return lines.last ?? "" }
        let end = last.suffix(399)
        return "…" + end[(end.prefix(40).firstIndex(of: " ") ?? end.startIndex)...]
    }

    /// Returns the line without control characters, and with whitespace collapsed.
    private static func plain(_ line: Substring) -> String {
        let scalars = line.unicodeScalars.map { scalar in
            [.control, .format].contains(scalar.properties.generalCategory) ? " " : scalar
        }
        return String(String.UnicodeScalarView(scalars)).split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }
}

/// Runs programs.
///
/// If this process crashes, a running program continues, so commands must be safe to run again.
public protocol CommandRunner: Sendable {
    /// Runs a command to its end. A non-zero exit status is a result, not an error.
    ///
    /// Throws `notFound` or `permission` if the program cannot start, `timeout` if it takes too long, and
    /// `CancellationError` if the task is cancelled. In the last two cases the program and its whole process group
    /// have ended by then.
    func run(_ command: Command) async throws -> CommandResult
}
