/// Where a control-plane host gets the material that admits other hosts to its cluster, and where a joining host
/// puts that material.
public struct JoinMaterialSource: Sendable, Hashable {
    public struct File: Sendable, Hashable {
        /// The path relative to ``JoinMaterialSource/directory``.
        public var path: String
        /// Permission bits, such as `0o600`.
        public var mode: Int
    }

    /// A program and its arguments. It prints a kubeconfig with a short-lived client certificate for joining hosts.
    public var credentialCommand: [String]
    /// The path at which a joining host saves that kubeconfig.
    public var discoveryKubeconfig: String
    /// The directory of ``controlPlaneFiles``.
    public var directory: String
    /// The files that all control-plane hosts share, such as the keys of the CAs. Missing files are skipped.
    public var controlPlaneFiles: [File]
}
