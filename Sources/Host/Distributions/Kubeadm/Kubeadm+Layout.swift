/// The files, pods and logs of a host that kubeadm has set up
/// (https://kubernetes.io/docs/reference/setup-tools/kubeadm/implementation-details/).
extension Kubeadm {
    /// The directory of Corbel's own files, such as the configuration for kubeadm.
    static let stateDirectory = "/etc/kubernetes/corbel"
    /// The directory of the cluster's CAs, and on a control-plane host of their keys.
    static let certificateDirectory = "/etc/kubernetes/pki"
    static let clusterCA = certificateDirectory + "/ca.crt"
    /// The first CA of `clusterCA`, which has two during a rotation. kube-controller-manager signs only with a file
    /// that has one.
    static let signingCA = certificateDirectory + "/corbel-signer.crt"
    /// The CA that issues the hosts' certificates.
    static let hostCA = certificateDirectory + "/corbel-hosts.crt"
    /// The bundle of `clusterCA` and `hostCA`, whose client certificates the API server accepts.
    static let clientCABundle = certificateDirectory + "/corbel-clients.crt"
    static let discoveryKubeconfig = "/run/corbel/discovery.kubeconfig"
    static let kubeletKubeconfig = "/etc/kubernetes/kubelet.conf"
    static let etcdDataDirectory = "/var/lib/etcd"

    /// Returns the path of the manifest of a static pod, such as `kube-apiserver`.
    static func manifest(of component: String) -> String { "/etc/kubernetes/manifests/\(component).yaml" }

    /// The builder adds kubelet's own unit.
    public var image: ImageRecipe {
        ImageRecipe(
            programs: ["etcd", "etcdctl", "etcdutl", "kubeadm", "kubectl", "kubelet"], versionProgram: "kubelet")
    }

    public var layout: NodeLayout {
        NodeLayout(
            marker: Self.stateDirectory, clusterCA: Self.clusterCA, clientCAs: [Self.clusterCA],
            clientCABundle: Self.clientCABundle,
            serverCertificate: Self.certificateDirectory + "/apiserver.crt",
            serverKey: Self.certificateDirectory + "/apiserver.key", adminKubeconfig: "/etc/kubernetes/admin.conf",
            nodeKubeconfig: Self.kubeletKubeconfig)
    }

    public var datastore: DatastoreConfiguration {
        let directory = Self.certificateDirectory + "/etcd"
        return .etcd(
            EtcdLayout(
                dataDirectory: Self.etcdDataDirectory, ca: "\(directory)/ca.crt",
                clientCertificate: "\(directory)/healthcheck-client.crt",
                clientKey: "\(directory)/healthcheck-client.key"))
    }

    public var joinMaterial: JoinMaterialSource {
        let files = [
            ("ca.crt", 0o644), ("ca.key", 0o600), ("sa.pub", 0o644), ("sa.key", 0o600), ("front-proxy-ca.crt", 0o644),
            ("front-proxy-ca.key", 0o600), ("etcd/ca.crt", 0o644), ("etcd/ca.key", 0o600),
            (Hardening.encryptionFile, 0o600),
        ]
        // kubeadm's group of bootstrappers could request a certificate for any node. A node can only renew its own.
        let command = [
            "kubeadm", "kubeconfig", "user", "--org=system:nodes", "--validity-period=24h",
            "--config=\(Self.configurationPath)",
        ]
        return JoinMaterialSource(
            credential: .kubeconfig(command: command, path: Self.discoveryKubeconfig),
            directory: Self.certificateDirectory,
            controlPlaneFiles: files.map { JoinMaterialSource.File(path: $0.0, mode: $0.1) } + [
                JoinMaterialSource.File(path: RotationKeys.file, mode: 0o600, isOptional: true),
                JoinMaterialSource.File(path: RotationKeys.crossCertificate, mode: 0o644, isOptional: true),
            ])
    }

    public func controlPlanePods(on node: String) -> [String] {
        ["kube-controller-manager-\(node)", "kube-scheduler-\(node)"]
    }

    public var logSources: [LogSource] {
        [
            .unit("containerd", limit: 100_000), .files("/var/log/containers/etcd-*.log", limit: 50_000),
            .files("/var/log/containers/kube-apiserver-*.log", limit: 50_000),
            .unit(Self.kubeletService, limit: 300_000),
        ]
    }
}
