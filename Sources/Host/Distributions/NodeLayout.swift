/// The absolute paths of the files of a distribution that the agent reads.
public struct NodeLayout: Sendable, Hashable {
    /// A path that shows which distribution is installed, so no two distributions share it. The first step of
    /// `initialize` and `join` creates it, and `reset` removes it.
    public var marker: String
    /// The certificate of the CA that signs the API servers' certificates, PEM.
    public var clusterCA: String
    /// The CAs that sign the cluster's own client certificates, PEM.
    public var clientCAs: [String]
    /// Those and the hosts' CA, whose client certificates the host's API server accepts, PEM.
    public var clientCABundle: String
    /// The certificate and the key of the host's API server, PEM. They exist only on control-plane hosts.
    public var serverCertificate: String
    public var serverKey: String
    /// A kubeconfig with all permissions. It exists only on control-plane hosts.
    public var adminKubeconfig: String
    /// The kubeconfig of the node's kubelet.
    public var nodeKubeconfig: String

    /// Exists on a control-plane host that runs only a member of the datastore.
    public var witnessMarker: String { marker + "/witness" }
}
