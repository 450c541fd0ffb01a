/// Where a control-plane host gets the material that admits other hosts to its cluster, and where a joining host
/// puts that material.
public struct JoinMaterialSource: Sendable, Hashable {
    public struct File: Sendable, Hashable {
        /// The path relative to ``JoinMaterialSource/directory``.
        public var path: String
        /// Permission bits, such as `0o600`.
        public var mode: Int
        /// Whether a healthy cluster may lack the file.
        public var isOptional = false
    }

    /// What a joining host presents.
    public enum Credential: Sendable, Hashable {
        /// The command prints a kubeconfig with a short-lived client certificate, which a joining host saves at `path`.
        /// It gets the user name of the host's node as `--client-name`.
        case kubeconfig(command: [String], path: String)
        case token(Token)
    }

    /// A token that a program prints, and that lasts for a day.
    public struct Token: Sendable, Hashable {
        /// A program and its arguments.
        public var command: [String]
        /// Further arguments for the token of a worker.
        public var workerArguments: [String] = []
        /// Whether a token admits one host, once. The host's name is then the last argument.
        public var isPerHost = false
        /// Where a joining host saves the token.
        public var path: String

        /// Where it saves the address of the host that has issued the token, as it is written in a URL.
        public var issuerPath: String { path + ".issuer" }
    }

    public var credential: Credential
    /// The directory of ``controlPlaneFiles``.
    public var directory: String
    /// The files that all control-plane hosts share, such as the keys of the CAs. Missing files are skipped.
    /// The first is the cluster's CA, or what unlocks it.
    public var controlPlaneFiles: [File]
}
