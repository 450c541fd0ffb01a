public import CorbelAPI
import KubeClient
import Reports
public import ResourceClient
import Revisions

extension ResourceClient {
    /// Returns a kubeconfig without credentials, whose users sign in at the identity provider of the cluster.
    ///
    /// - Throws: `UserFacingError` if the cluster does not run yet, or its Kubernetes layer lacks `clientConfig`.
    public func oidcKubeconfig(of cluster: EdgeCluster) async throws -> JSONValue {
        let endpoint = try SiteEndpoint(of: cluster)
        guard let name = cluster.currentRevision,
            let revision = try await find(ClusterRevision.self, namespace: cluster.namespace, name: name)
        else { throw UserFacingError("\(cluster.name) is still being created", hint: "try again when it runs") }
        let config = ClientConfig(of: revision)
        guard config.missing.isEmpty else {
            throw UserFacingError(
                "\(cluster.name) has no usable value for \(config.missing.joined(separator: " and "))",
                hint: "set clientConfig in the values of its Kubernetes layer, without sensitive variables")
        }
        let user = "\(cluster.name)-oidc"
        var json = Kubeconfig(
            name: cluster.name, server: endpoint.server, caBundle: Array(endpoint.caBundle.utf8), userName: user,
            certificate: [], privateKey: []
        ).json
        json["users"] = [["name": .string(user), "user": config.user]]
        return json
    }
}
