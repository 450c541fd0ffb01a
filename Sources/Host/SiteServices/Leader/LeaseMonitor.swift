import Components
import CorbelAPI
import Effects

/// Fails while this host keeps losing the site's lease. Each loss restarts the controllers, and their timeouts.
struct LeaseMonitor: Component {
    let name = "site leadership"
    let interval: Duration? = .seconds(60)
    let leadership: SiteLeadership
    let directory: SiteDirectory
    let time: any TimeSource

    func reconcile() async throws {
        // The only API server also takes the lease away with each planned restart.
        if await directory.otherServers().isEmpty { return }
        guard leadership.losses(since: time.uptime - .seconds(900)) >= 3 else { return }
        throw StatusError(
            .internalError,
            "the host has lost the leader's lease three times or more in 15 minutes; check its CPU load, and the "
                + "latency of its disk and network")
    }
}
