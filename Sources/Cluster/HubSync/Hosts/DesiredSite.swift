import ClusterControllers
public import CorbelAPI
import Revisions

/// The site properties that the hub wants a host to have while it is not a member of a cluster: those of its EdgeHost,
/// and those of the current revision of a cluster that has claimed it.
public struct DesiredSite {
    private let host: EdgeHost
    private let cluster: EdgeCluster?
    private let shared: SiteSettings
    private let overlay: OverlayInterface?

    public init(of host: EdgeHost, in cluster: EdgeCluster?) {
        self.host = host
        self.cluster = cluster
        shared = cluster?.currentSettings?.site ?? SiteSettings()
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

    /// Why the host has to keep what it has; `nil` if it may get a task.
    var blocker: String? { cluster.flatMap { $0.isPaused ? "its cluster is paused" : $0.hubBlocker } }

    /// Returns the ID of the assignment, which is empty if there are no properties.
    ///
    /// - Parameter own: `spec.site` of the EdgeHost, with the fingerprint of its credentials.
    func id(with own: SiteSettings) -> String {
        guard !own.properties.isEmpty || !shared.properties.isEmpty || overlay != nil else { return "" }
        let retry = host.annotation(SiteAssignment.retryAnnotation) ?? ""
        let inputs: JSONValue = [own.json, shared.json, overlay?.json ?? .null, .string(retry)]
        return String(StableHash.of(inputs.encoded), radix: 16)
    }

    /// The Secrets that ``assignment(among:)`` needs.
    public var secretNames: [String] {
        let ofCluster = shared.credentials == nil ? nil : cluster.map { ClusterSettings.secretName(of: $0.name) }
        return [host.site.secretName, ofCluster].compactMap(\.self)
    }

    /// Returns the content of the host's task; `nil` if it has none, or credentials are missing.
    public func assignment(among secrets: [Secret]) -> SiteAssignment? {
        let find = { (name: String) in secrets.first { $0.name == name } }
        let ofCluster = cluster.flatMap { find(ClusterSettings.secretName(of: $0.name)) }
        guard blocker == nil, let id = host.siteStatus.task?.parameters.site,
            let shared = shared.completed(withCredentialsFrom: ofCluster),
            let (_, credentials) = Fingerprints(of: nil, hubKey: [], find: find).recording(host.site, find: find)
        else { return nil }
        var assignment = SiteAssignment()
        assignment.id = id
        assignment.shared = shared
        assignment.own = credentials.map(host.site.with(credentials:)) ?? host.site
        assignment.overlay = overlay
        return assignment
    }
}
