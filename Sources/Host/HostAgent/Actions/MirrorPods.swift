import CorbelAPI
import Distributions
import Effects
import HostStorage
import KubeClient
import SiteServices

/// Compares the static pods that a kubelet runs with their mirror pods in the API server.
struct MirrorPods: Sendable {
    private static let hashAnnotation = "kubernetes.io/config.hash"

    private let effects: HostEffects
    private let kubeconfigs: KubeconfigReader

    init(effects: HostEffects) {
        self.effects = effects
        kubeconfigs = KubeconfigReader(effects: effects)
    }

    /// Whether the node's kubelet runs these static pods of `kube-system`, each with the same config hash as its mirror
    /// pod.
    func areCurrent(_ components: [String], on node: String) async throws -> Bool {
        let pods = try await get("nodes/\(node)/proxy/pods")?["items"]?.arrayValue ?? []
        for name in components.map({ "\($0)-\(node)" }) {
            guard let hash = pods.first(where: { $0["metadata", "name"]?.stringValue == name }).flatMap(Self.hash),
                try await get("namespaces/kube-system/pods/\(name)").flatMap(Self.hash) == hash
            else { return false }
        }
        return true
    }

    private static func hash(of pod: JSONValue) -> String? {
        pod["metadata", "annotations"]?[hashAnnotation]?.stringValue
    }

    /// Returns the document at a path below `/api/v1`; `nil` if the API server responds with anything else.
    private func get(_ path: String) async throws -> JSONValue? {
        let kubeconfig = try await kubeconfigs.kubeconfig(at: effects.files.nodeLayout().adminKubeconfig)
        let request = HTTPRequest("GET", "\(kubeconfig.server)/api/v1/\(path)", timeout: .seconds(30))
        let response = try await effects.httpClient(kubeconfig.identity).send(request, limit: 32 << 20)
        return response.status == 200 ? try? JSONValue(parsing: response.body) : nil
    }
}
