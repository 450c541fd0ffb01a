import CorbelAPI
import Effects
import HostStateMachine
import Logging
import ResourceClient

/// Passes on the standalone task that comes with the hub's heartbeats, and reports its progress and the host's slots
/// to the EdgeHost.
actor SystemLink {
    /// What the EdgeHost shows of a ``HostReport``.
    struct Status: Sendable, Hashable {
        var slots: SlotStatus
        /// `nil` unless the report is on the standalone task.
        var task: HostTaskStatus?

        /// The hub limits the size of the status, and all hosts without a cluster share a budget for writes.
        init(_ report: HostReport, taskID: String?) {
            slots = report.slotStatus
            guard var task = report.task, task.id == taskID else { return }
            task.message = String(task.message.prefix(1000))
            task.progress = task.progress.map { $0 / 10 * 10 }
            self.task = task
        }
    }

    private let key: ObjectKey
    private let hub: HubLink
    private let machine: MachineLink
    private let time: any TimeSource
    private let logger: Logger
    /// The ID of the last standalone task. One that is past its gate continues after the hub has withdrawn it.
    private var taskID: String?
    private var delivered: Status?
    /// The uptime before which a failed delivery is not repeated.
    private var pausedUntil = Duration.zero

    init(
        _ registration: HostRegistrationRecord, hub: HubLink, machine: MachineLink, time: any TimeSource, logger: Logger
    ) {
        key = EdgeHost.key(namespace: registration.namespace, name: registration.name)
        self.hub = hub
        self.machine = machine
        self.time = time
        self.logger = logger
    }

    /// Runs until it is cancelled. It makes a request only when there is something new to report.
    func run(_ send: @Sendable (HostEvent) -> Void) async throws {
        var known: HostSpec?
        while true {
            if let spec = await hub.standaloneSpec, spec != known {
                known = spec
                taskID = spec.task?.id ?? taskID
                send(.standaloneSpecChanged(spec))
            }
            await deliver()
            try await time.sleep(for: .seconds(2))
        }
    }

    /// Delivers the progress of a standalone task before the machine goes down.
    func deliverProgress() async { if taskID != nil { await deliver() } }

    private func deliver() async {
        // The hub may return from a backup, without the last report.
        guard await hub.reachability == .healthy else {
            delivered = nil
            return
        }
        guard time.uptime >= pausedUntil, let report = await machine.report else { return }
        let status = Status(report, taskID: taskID)
        guard status != delivered else { return }
        do {
            let client = await hub.client()
            let stored = EdgeHost(try await client.get(key))
            var host = stored
            host.slots = status.slots
            if let task = status.task { host.taskStatus = task }
            if host != stored { _ = try await client.updateStatus(host, by: "corbel-agent") }
            delivered = status
        } catch {
            if (error as? StatusError)?.reason != .conflict { pausedUntil = time.uptime + .seconds(30) }
            logger.debug("cannot report the slots to the hub", metadata: ["error": "\(error)"])
        }
    }
}
