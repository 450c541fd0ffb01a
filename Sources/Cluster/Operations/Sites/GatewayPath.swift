public import CorbelAPI

/// The paths at which the hub acts at a site for a user; see `docs/reference/site-gateway.md`.
public enum GatewayPath {
    public static let prefix = "/sites/v1alpha1/"

    /// Returns the base of the paths of a site's Kubernetes API.
    public static func api(of cluster: ObjectKey) -> String { path("clusters", cluster, []) }

    /// - Parameter service: `shell`, `journal`, `diagnosis`, `processes`, `start`, `power`, `install` or `forget-key`.
    public static func host(_ host: ObjectKey, _ service: String) -> String { path("hosts", host, [service]) }

    /// Returns the path of the list of a host's recorded shells, or of one of them.
    public static func recordings(of host: ObjectKey, _ name: String? = nil) -> String {
        path("recordings", host, name.map { [$0] } ?? [])
    }

    /// - Parameter service: `log` or `exec`.
    public static func pod(_ pod: ObjectKey, _ service: String, in cluster: ObjectKey) -> String {
        path("pods", cluster, [pod.namespace, pod.name, service])
    }

    public static func screen(of virtualMachine: ObjectKey, in cluster: ObjectKey) -> String {
        path("screens", cluster, [virtualMachine.namespace, virtualMachine.name])
    }

    /// Returns the path that takes the content of a DataVolume.
    public static func upload(to dataVolume: ObjectKey, in cluster: ObjectKey) -> String {
        path("uploads", cluster, [dataVolume.namespace, dataVolume.name])
    }

    /// - Parameter port: As Kubernetes' proxy takes it: `NAME:PORT`, or `https:NAME:PORT`.
    public static func service(_ port: String, in namespace: String, of cluster: ObjectKey) -> String {
        path("services", cluster, [namespace, port])
    }

    private static func path(_ kind: String, _ owner: ObjectKey, _ rest: [String]) -> String {
        prefix + ([kind, owner.namespace, owner.name] + rest).map(PercentEncoding.encode).joined(separator: "/")
    }
}
