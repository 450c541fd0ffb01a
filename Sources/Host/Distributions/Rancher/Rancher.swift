import CorbelAPI
import HostStateMachine

/// K3s, or RKE2, which is built on it, with embedded etcd.
struct Rancher: SupervisedDistribution {
    /// The name of the distribution, and of its program.
    let name: String
    let title: String
    /// The port at which hosts join.
    let supervisorPort: Int
    let hasStaticPods: Bool
    /// The first supported patch of the oldest minor version, and of later ones that have such a limit.
    let firstVersions: [String]
    /// The flags of workers, and those that control-plane hosts have in addition.
    let agentFlags: Set<String>
    let serverFlags: Set<String>
    /// Settings that the layer may replace.
    let defaults: JSONValue
    /// Settings that it may not.
    let fixed: JSONValue
    /// The settings of the host that creates a cluster.
    let firstServer: JSONValue

    var packName: String { "edge-\(name)" }
    var dataDirectory: String { "/var/lib/rancher/\(name)" }
    var serverDirectory: String { dataDirectory + "/server" }
    var configurationPath: String { stateDirectory + "/config.yaml" }
    var program: String { "\(ImageRecipe.root)/usr/bin/\(name)" }
    var restoredSnapshot: String { dataDirectory + "/restored.db" }
    /// A script that has to run before the program.
    var setUp: String { ImageRecipe.root + Self.setUpPath }

    private static let setUpPath = "/usr/lib/corbel/set-up-node"
    private var tls: String { serverDirectory + "/tls" }
    private var etcdDirectory: String { serverDirectory + "/db/etcd" }

    var image: ImageRecipe {
        let service = unit(["ExecStartPre=\(setUp)", "ExecStart=\(program) $ROLE --config \(configurationPath)"])
        return ImageRecipe(
            programs: ["etcd", "etcdctl", "etcdutl", "kubectl", name], versionProgram: name, needsRuntime: true,
            runtimeImage: hasStaticPods ? "\(name)-runtime" : nil,
            files: [service, HostFile(path: Self.setUpPath, text: setUpScript, mode: 0o755)])
    }

    private var setUpScript: String {
        let script = """
            #!/bin/sh
            set -eu
            # The program would discard its data and join again.
            [ ! -e \(etcdDirectory)/tombstone ] || { echo "etcd has removed this host's member" >&2; exit 1; }
            # The cluster refuses a node with another password, so that has to outlast a repave and a failed join.
            mkdir -p /etc/rancher /var/lib/rancher/node
            [ -e /etc/rancher/node ] || ln -s /var/lib/rancher/node /etc/rancher/node

            """
        let images = """
            # RKE2 takes kubelet from the image rke2-runtime, for which it does not ask containerd.
            mkdir -p \(dataDirectory)/agent/images && cd \(dataDirectory)/agent/images
            find . -type l -delete
            find \(ImageRecipe.root)/usr/share/corbel -name '*.tar' -exec ln -s -t . {} +
            # RKE2 cannot add a group to etcd's pod, which runs as root. So root keeps the disk's reserved blocks.
            [ ! -x /usr/lib/corbel/start-system ] || mount -o remount,resuid=0 /var/lib/corbel || true

            """
        return hasStaticPods ? script + images : script
    }

    var layout: NodeLayout {
        NodeLayout(
            marker: stateDirectory, clusterCA: dataDirectory + "/agent/server-ca.crt",
            clientCAs: [tls + "/client-ca.crt"], clientCABundle: serverDirectory + "/corbel-clients.crt",
            serverCertificate: tls + "/serving-kube-apiserver.crt", serverKey: tls + "/serving-kube-apiserver.key",
            adminKubeconfig: "/etc/kubernetes/admin.conf", nodeKubeconfig: dataDirectory + "/agent/kubelet.kubeconfig")
    }

    var datastore: DatastoreConfiguration {
        .etcd(
            EtcdLayout(
                dataDirectory: etcdDirectory, ca: "\(tls)/etcd/server-ca.crt",
                clientCertificate: "\(tls)/etcd/client.crt", clientKey: "\(tls)/etcd/client.key", hasGateway: false,
                hasNameSuffix: true, restoredSnapshot: restoredSnapshot, keptDirectory: "/var/lib/etcd-before-restore"))
    }

    /// A bootstrap token, with which a worker gets its certificates.
    var token: JoinMaterialSource.Token {
        JoinMaterialSource.Token(
            command: [program, "token", "create", "--ttl=24h", "--kubeconfig=\(layout.adminKubeconfig)"],
            path: stateDirectory + "/join-token")
    }

    /// The datastore has the CAs and keys, encrypted with the server's token. Workers never get that.
    var joinMaterial: JoinMaterialSource {
        let files = ["token", Hardening.encryptionFile]
        return JoinMaterialSource(
            credential: .token(token), directory: serverDirectory,
            controlPlaneFiles: files.map { JoinMaterialSource.File(path: $0, mode: 0o600) })
    }

    var logSources: [LogSource] {
        let files = [
            "/var/log/containers/etcd-*.log", "/var/log/containers/kube-apiserver-*.log",
            "\(dataDirectory)/agent/logs/kubelet.log",
        ]
        let units: [LogSource] = [.unit("containerd", limit: 100_000), .unit(nodeService, limit: 250_000)]
        return hasStaticPods ? units + files.map { LogSource.files($0, limit: 50_000) } : units
    }

    func controlPlanePods(on node: String) -> [String] {
        hasStaticPods ? ["kube-controller-manager-\(node)", "kube-scheduler-\(node)"] : []
    }

    func certificates(_ role: HostPool.Role) -> [NodeCertificate] {
        let agent = ["client-kubelet", "serving-kubelet"].map {
            NodeCertificate($0, "\(dataDirectory)/agent/\($0).crt")
        }
        let server = [
            "serving-kube-apiserver", "client-kube-apiserver", "client-admin", "client-controller", "client-scheduler",
            "client-auth-proxy", "etcd/client", "etcd/server-client", "etcd/peer-server-client",
        ]
        return role == .controlPlane ? server.map { NodeCertificate($0, "\(tls)/\($0).crt") } + agent : agent
    }
}
