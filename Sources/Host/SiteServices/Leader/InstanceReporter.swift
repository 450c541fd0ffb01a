import ClusterControllers
public import Components
import CorbelAPI
import Effects
import HubConnection
import ResourceClient

/// Reports the site's instances to the hub from every control-plane host. The link does so too, but a leader that was
/// created while the hub was down cannot reach the hub until another host has reported its key.
public struct InstanceReporter: Component {
    public let name = "instance reporter"
    public let interval: Duration? = .seconds(30)
    public let initialDelay = Duration.seconds(30)
    let namespace: String
    let access: SiteAccess

    public init(namespace: String, access: SiteAccess) {
        self.namespace = namespace
        self.access = access
    }

    public func reconcile() async throws {
        do {
            try await report()
        } catch let error as StatusError where error.reason != .invalid && error.reason != .badRequest {
            // The session and the link report a hub that is down, or that refuses this host.
            return
        }
    }

    private func report() async throws {
        guard let site = try await access.administrator(),
            let known = try await site.list(EdgeCluster.self, namespace: namespace).first, !known.instances.isEmpty
        else { return }
        let hub = await access.hub.cachingClient()
        var original = EdgeCluster(try await hub.get(known.key))
        guard original.instances != known.instances || original.renamedHosts != known.renamedHosts else { return }
        // Read after the hub's object, so that an older report never replaces a newer one.
        let copy = EdgeCluster(try await site.get(known.key))
        guard copy.isAtSite, original.isRestored || original.isAtSite && copy.epoch >= original.epoch else { return }
        original.instances = copy.instances
        original.renamedHosts = copy.renamedHosts
        _ = try await hub.updateStatus(original, by: "site-link")
    }
}
