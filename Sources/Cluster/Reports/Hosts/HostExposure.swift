public import CorbelAPI

/// What the thief of a host has got, and a revocation does not take back.
public struct HostExposure: Sendable {
    /// What to change, in lines of text; empty if the host has had nothing but its own keys.
    public private(set) var advice: [String] = []

    /// - Parameter clusters: All clusters of the host's project.
    public init(of host: EdgeHost, among clusters: [EdgeCluster]) {
        let own = clusters.first { $0.name == host.consumerCluster }
        let isControlPlane = own?.isOfControlPlane(host.name) == true
        let ofEveryHost: [String?] = [host.site.secretName, own?.userDataSecretName, own?.siteProperties.secretName]
        var secrets = Set(ofEveryHost.compactMap(\.self))
        if let own, isControlPlane { secrets.formUnion(own.siteSecretNames) }
        if !secrets.isEmpty { advice.append("if \(host.name) was stolen, change the credentials in these Secrets:") }
        for secret in secrets.sorted() {
            let others = clusters.filter {
                $0.name != own?.name && ($0.referencedSecretNames + $0.siteSecretNames).contains(secret)
            }
            let names = others.map(\.name).sorted().joined(separator: ", ")
            advice.append("  \(secret)" + (others.isEmpty ? "" : " (also used by \(names))"))
        }
        guard let own else { return }
        advice.append(
            isControlPlane
                ? "\(host.name) has had all Secrets inside \(own.name), and the keys of its CAs; if it was stolen, "
                    + "run `corbel cluster rotate-ca \(own.name) -n \(own.namespace)`"
                : "\(host.name) has had the Secrets of the pods that ran on it")
    }
}
