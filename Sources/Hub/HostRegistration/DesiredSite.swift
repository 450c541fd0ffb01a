import CorbelAPI
import Effects

/// The site properties that a host should have, and the condition that says whether it does.
struct DesiredSite {
    private let host: EdgeHost
    private let properties: SiteProperties
    private let clusterNetworks: [String]
    private let overlay: OverlayInterface?
    /// The Secret that ``secretName`` names, if it exists.
    var secret: Secret?

    init(of host: EdgeHost, in cluster: EdgeCluster?) {
        self.host = host
        properties = host.site.laid(over: cluster?.siteProperties ?? SiteProperties())
        clusterNetworks = cluster.map { Self.networks(in: $0.network ?? NetworkSpec()) } ?? []
        overlay = cluster.flatMap { Self.overlayInterface(of: host, in: $0) }
    }

    private static func overlayInterface(of host: EdgeHost, in cluster: EdgeCluster) -> OverlayInterface? {
        guard let overlay = cluster.network?.overlay, let range = overlay.range,
            let address = host.consumer?.overlayAddress, overlay.isUsable(address)
        else { return nil }
        return OverlayInterface {
            $0.address = address
            $0.prefix = range.prefix
            // Unlike the UID, project and name survive a move to another hub.
            $0.id = Int(StableHash.of("\(cluster.namespace)/\(cluster.name)".utf8) % 0xFF_FFFF) + 1
        }
    }

    private static func networks(in network: NetworkSpec) -> [String] {
        let ranges = "\(network.podCIDR),\(network.serviceCIDR)".split { $0 == "," || $0.isWhitespace }
        let others: [String?] = [network.controlPlaneEndpoint?.host, network.overlay?.cidr]
        return ranges.map { String($0) } + others.compactMap(\.self)
    }

    var secretName: String? { properties.proxy?.credentialsFrom?.name }

    /// `user:password`, percent-encoded.
    private var credentials: String? {
        let parts = ["username", "password"].compactMap { secret?.encodedData[$0].flatMap(Base64.decode) }
        guard parts.count == 2 else { return nil }
        return parts.map { PercentEncoding.encode(String(repairing: $0)) }.joined(separator: ":")
    }

    /// What to send to the host; `nil` while the credentials are missing, and the host keeps what it has.
    var assignment: SiteAssignment? {
        var sent = properties
        if let proxy = properties.proxy, secretName != nil {
            guard let credentials else { return nil }
            sent.proxy = proxy.with(credentials: credentials)
        }
        let inputs: JSONValue = [
            sent.json, JSONValue(clusterNetworks), .string(host.annotation(SiteAssignment.retryAnnotation) ?? ""),
            overlay?.json ?? .null,
        ]
        var assignment = SiteAssignment()
        assignment.id = String(StableHash.of(inputs.encoded), radix: 16)
        assignment.properties = sent
        assignment.clusterNetworks = clusterNetworks
        assignment.overlay = overlay
        return assignment
    }

    /// Returns the condition `SiteApplied`; `nil` for a host that has never had properties from the hub.
    func condition(after outcome: SiteOutcome) -> Condition? {
        let result = outcome.id == assignment?.id ? outcome.result : nil
        let hasFailed = result != nil && result != .applied
        let hasSettings = !properties.isEmpty || overlay != nil
        guard hasFailed || hasSettings || host.condition(.siteApplied) != nil else { return nil }
        func make(_ status: Condition.Status, _ reason: ConditionReason, _ message: String) -> Condition {
            Condition(.siteApplied, status, reason: reason, message: message, observedGeneration: host.generation)
        }
        if let secretName, credentials == nil {
            let message = "create the Secret \(secretName) with the keys username and password, for the proxy"
            return make(.isFalse, .credentialsMissing, message)
        }
        guard let result else {
            return make(.unknown, .trying, "the host tries the properties as soon as no task is disrupting it")
        }
        let reason = String(repairing: outcome.message.utf8.prefix(1000))
        guard hasFailed else { return make(.isTrue, ConditionReason(named: result), reason) }
        let remedy = "correct the properties, or give the annotation \(SiteAssignment.retryAnnotation) a new value"
        return make(.isFalse, ConditionReason(named: result), "\(reason); the previous properties apply; \(remedy)")
    }
}
