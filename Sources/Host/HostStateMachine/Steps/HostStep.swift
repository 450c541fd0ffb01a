/// An operation on a host and the conditions under which it runs. Every step is safe to repeat.
public struct HostStep: Sendable, Hashable {
    /// The timeout of a command that normally ends at once. An overloaded machine takes long even to start a program.
    public static let commandTimeout = Duration.seconds(60)

    public enum Operation: Sendable, Hashable {
        case writeFile(HostFile)
        /// Writes the file with a new random key of 256 bits, in base64, in place of a text.
        case writeKey(HostFile, replacing: String)
        /// Concatenates the files into one that is world-readable.
        case concatenate([String], into: String)
        /// Copies the first certificate of a bundle into a file that is world-readable.
        case copyFirstCertificate(of: String, to: String)
        /// Replaces the value of a field, such as `server`, in a kubeconfig that is written in YAML, atomically.
        case set(String, to: String, inKubeconfig: String)
        /// Writes every Secret of the cluster again, so that the current key encrypts it. A service account's token
        /// that is stored in a Secret is issued again, once for each generation of a `CARotation`.
        case rewriteSecrets(generation: Int)
        case makeDirectory(path: String, mode: Int)
        /// Removes the path recursively. Does nothing if it does not exist.
        case remove(path: String)
        /// A program and its arguments, without a shell.
        case run([String], timeout: Duration)
        /// `sh -c`.
        case shell(String, timeout: Duration)
        case startService(String)
        case stopService(String)
        case restartService(String)
        case waitFor(HostCondition, timeout: Duration)
        /// Fails as invalid, naming both versions, unless the program has this version; see
        /// ``HostCondition/hasVersion(program:version:)``.
        case confirmVersion(of: String, String)
    }

    /// A human-readable name, also used in logs.
    public var name: String
    public var operation: Operation
    /// The step is skipped unless all of these hold.
    public var onlyIf: [HostCondition]
    /// The step counts as done, and is skipped, if any of these holds.
    public var unless: [HostCondition]
    /// How long the step waits for one of ``unless`` to hold before it runs. A step that repairs a component needs
    /// this: the component may only be starting.
    public var gracePeriod: Duration
    /// Substrings of an error that attribute the failure to the cluster instead of the host.
    public var clusterErrors: [String]
    /// Substrings of an error that show that a component does not start, so that the task is not retried.
    public var startErrors: [String]
    /// Whether the following steps run even if this one fails.
    public var mayFail: Bool

    public init(
        _ name: String, _ operation: Operation, onlyIf: [HostCondition] = [], unless: [HostCondition] = [],
        gracePeriod: Duration = .zero, clusterErrors: [String] = [], startErrors: [String] = [], mayFail: Bool = false
    ) {
        self.name = name
        self.operation = operation
        self.onlyIf = onlyIf
        self.unless = unless
        self.gracePeriod = gracePeriod
        self.clusterErrors = clusterErrors
        self.startErrors = startErrors
        self.mayFail = mayFail
    }
}

extension [HostStep] {
    /// Returns the steps, each of which is also skipped if one of the conditions holds. These are checked first.
    public func skipped(if conditions: [HostCondition]) -> [HostStep] {
        map { step in
            var step = step
            step.unless.insert(contentsOf: conditions, at: 0)
            return step
        }
    }
}
