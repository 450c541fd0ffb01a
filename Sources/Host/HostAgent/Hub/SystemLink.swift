import ClusterControllers
import Components
import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import HubConnection
import HubSync
import Logging
import PKI
import ResourceClient
import SiteServices

/// Passes on the standalone task or the repair that the hub pushes, and reports its progress, the
/// host's slots, its site properties, its hold on updates and an outage of its site to the EdgeHost.
actor SystemLink {
    /// What the EdgeHost shows of a ``HostReport``.
    struct Status: Sendable, Hashable {
        var slots: SlotStatus
        /// `nil` unless the report is on the standalone task.
        var task: HostTaskStatus?
        var outage: HostOutage?
        var repair: HostTaskStatus?
        var hold: UpdateHold?
        var site = SiteReport()
        var failingComponents: [ComponentFailure] = []

        /// The hub limits the size of the status, and all hosts without a cluster share a budget for writes.
        init(_ report: HostReport, taskID: String?, refusal: HostTaskStatus?) {
            slots = report.slotStatus
            task = report.task.flatMap { $0.id == taskID ? Self.abridged($0) : nil }
            outage = report.outage
            repair = (refusal ?? report.repair).map(Self.abridged)
        }

        private static func abridged(_ status: HostTaskStatus) -> HostTaskStatus {
            var task = status
            task.message = String(task.message.prefix(1000))
            task.progress = task.progress.map { $0 / 10 * 10 }
            return task
        }
    }

    private let key: ObjectKey
    private let hub: HubLink
    private let machine: MachineLink
    private let trials: SiteTrials
    private let address: String
    private let time: any TimeSource
    private let logger: Logger
    /// The ID of the last standalone task. One that is past its gate continues after the hub has withdrawn it.
    private var taskID: String?
    private var isSiteTask = false
    /// The spec that the state machine has.
    private var known: HostSpec?
    /// Why the assigned repair was not passed on.
    private var refusal: HostTaskStatus?
    /// What the EdgeHost showed at a version. The hub may return from a backup, without the last report.
    private var delivered: (status: Status, version: String)?
    /// The uptime before which a failed request is not repeated.
    private var pausedUntil = Duration.zero

    init(
        _ registration: HostRegistrationRecord, hub: HubLink, machine: MachineLink, trials: SiteTrials,
        time: any TimeSource, logger: Logger
    ) {
        key = registration.key
        self.hub = hub
        self.machine = machine
        self.trials = trials
        address = trials.configuration.address
        self.time = time
        self.logger = logger
    }

    /// Makes one pass. It makes a request only when there is something new to report.
    func reconcile(settings: SettingsReader, _ send: @Sendable (HostEvent) -> Void) async {
        var spec = hub.session.value.instructions.map { HostSpec(task: $0.task) }
        // As in maintenance, a task that is withdrawn before its gate starts again afterwards.
        if await machine.updateHold != nil, let task = spec?.task, !task.isRepair {
            follow(task)
            spec = HostSpec()
        }
        if let spec, spec != known, await prepare(spec.task, in: settings) {
            known = spec
            if let task = spec.task, !task.isRepair { follow(task) }
            send(.standaloneSpecChanged(refusal == nil ? spec.on(.local) : HostSpec()))
        }
        await deliver()
    }

    private func follow(_ task: HostTask) { (taskID, isSiteTask) = (task.id, task.parameters.site != nil) }

    /// Saves the settings that a repair needs, or refuses it. Returns `false` if that has to be tried again.
    private func prepare(_ task: HostTask?, in settings: SettingsReader) async -> Bool {
        refusal = nil
        guard let task, task.isRepair else { return true }
        guard time.uptime >= pausedUntil else { return false }
        do {
            let revision = try await signedRevision(of: task)
            let names =
                revision.settings.secretKeys.isEmpty ? [] : [ClusterSettings.secretName(of: revision.clusterName)]
            let secrets = try await hub.client().find(Secret.self, namespace: key.namespace, names: names)
            try await settings.prepare(forRepairWith: revision, secret: secrets.first)
        } catch let error as StatusError where error.reason == .invalid {
            refusal = HostTaskStatus(
                id: task.id, phase: .refused, reason: .invalidTask, message: error.message, since: time.now)
        } catch {
            pausedUntil = time.uptime + .seconds(30)
            logger.warning("cannot read the revision of a repair", metadata: ["error": "\(error)"])
            return false
        }
        return true
    }

    /// - Throws: `invalid` unless the hub has signed a revision that describes exactly the task's target.
    private func signedRevision(of task: HostTask) async throws -> ClusterRevision {
        guard let target = task.target, let verifier = await hub.revisionKey else {
            throw StatusError(.invalid, "a repair needs a target, and the key that signs the hub's revisions")
        }
        let revisionKey = ClusterRevision.key(namespace: key.namespace, name: target.revision)
        let revision = ClusterRevision(try await hub.client().get(revisionKey))
        try verifier.check(revision, as: revisionKey)
        guard revision.forPool(.controlPlane).hostState == target else {
            throw StatusError(.invalid, "the task's target differs from the signed revision \(revision.name)")
        }
        return revision
    }

    /// Delivers the progress of a task from the hub before the machine goes down.
    func deliverProgress() async {
        let isRepairing = await machine.report?.task?.isRepair == true
        if taskID != nil || isRepairing { await deliver() }
    }

    private func deliver() async {
        guard let version = hub.session.value.hostVersion else { return }
        guard time.uptime >= pausedUntil, let report = await machine.report else { return }
        var status = Status(report, taskID: taskID, refusal: refusal)
        status.hold = await machine.updateHold
        status.failingComponents = await machine.failingComponents
        do {
            status.site = try await trials.report()
            if isSiteTask {
                status.site.task = status.task.take()
            }
            if let delivered, delivered == (status, version) { return }
            let client = await hub.cachingClient()
            let stored = EdgeHost(try await client.get(key))
            var host = stored
            host.slots = status.slots
            host.address = address
            host.siteReport = status.site
            host.failingComponents = status.failingComponents
            host.updateHold = status.hold
            host.outage = status.outage
            host.repairStatus = status.repair
            if let task = status.task { host.taskStatus = task }
            if host != stored { _ = try await client.updateStatus(host, by: "corbel-agent") }
            delivered = (status, version)
        } catch {
            if (error as? StatusError)?.reason != .conflict { pausedUntil = time.uptime + .seconds(30) }
            logger.debug("cannot report the slots to the hub", metadata: ["error": "\(error)"])
        }
    }
}

/// Runs the passes of a ``SystemLink``.
struct SystemController: Component {
    let name = "host status"
    let interval: Duration? = .seconds(2)
    let link: SystemLink
    let settings: SettingsReader
    let send: @Sendable (HostEvent) -> Void

    func reconcile() async { await link.reconcile(settings: settings, send) }
}
