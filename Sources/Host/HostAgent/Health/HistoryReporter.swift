import Components
import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import HubConnection
import ResourceClient
import SiteServices

/// Records the host's usage and events in a ``HostHistory``, and sends that to the hub whenever it can.
struct HistoryReporter: Component {
    let name = "history"
    let interval: Duration? = .seconds(60)
    let facts: HostFacts
    let record: StateStore
    let hub: HubLink
    let link: MachineLink
    let time: any TimeSource
    /// The latest sample of ``ResourceReporter``.
    let sample: Observed<ResourceUsage?>
    let isLeader: @Sendable () -> Bool

    var history: HostHistory?
    /// What was last stored, apart from the usage of the current period.
    var stored: (events: JSONValue, period: Timestamp)?

    var inputs: [Input] { [Input(hub.session) { $0.hostVersion == nil }] }

    mutating func reconcile() async throws {
        if history == nil { history = try? await record.read(HostHistory.self) }
        var history = history ?? HostHistory()
        var seen = HostHistory.Observation(bootID: facts.bootID)
        (seen.osVersion, seen.task) = (facts.slots[facts.booted]?.version, await link.report?.task)
        let session = hub.session.value
        seen.reachesHub = session.hostVersion != nil
        if session.failure != nil, isLeader() { seen.findings = await findings() }
        history.observe(seen, now: time.now)
        if let usage = sample.value { history.record(usage, now: time.now) }
        // The next pass tries again, and the hub's absence has an alert of its own.
        if seen.reachesHub, history.isDue(uptime: time.uptime),
            await (try? hub.upload(history: history.upload)) != nil
        {
            history.didUpload(uptime: time.uptime)
        }
        self.history = history
        await store(history)
    }

    /// Writes once in a period and after an event, to spare the disk. A full disk must not stop the uploads.
    private mutating func store(_ history: HostHistory) async {
        var events = history.json
        events["usage"] = nil
        let current = (events, UsageSeries.period(of: time.now))
        if stored.map({ $0 != current }) ?? true, await (try? record.write(history)) != nil { stored = current }
    }

    private func findings() async -> [HealthStatus.Finding]? {
        guard let owner = await link.owner(), let name = await link.machine?.clusterName else { return nil }
        return try? await owner.client.find(EdgeCluster.self, namespace: owner.namespace, name: name)?.health?.findings
    }
}
