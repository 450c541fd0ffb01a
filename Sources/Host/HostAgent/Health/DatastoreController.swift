import Components
import CorbelAPI
import Datastores
import Effects
import HostStateMachine
import HostStorage
import Logging
import ResourceClient
import SiteServices

/// Reports the size of the host's etcd database, and performs the steps that ``EtcdMaintenance`` decides on.
struct DatastoreController: Component {
    let name = "datastore maintenance"
    let deadline = PassDeadline.longWork
    private static let idleInterval = Duration.seconds(30)
    /// The interval under an alarm, and after a step, from which the member has to catch up.
    private static let busyInterval = Duration.seconds(5)

    let configuration: AgentConfiguration
    let effects: HostEffects
    let link: MachineLink
    let logger: Logger

    private(set) var interval: Duration?
    private var maintenance: EtcdMaintenance

    init(configuration: AgentConfiguration, effects: HostEffects, link: MachineLink, logger: Logger) {
        self.configuration = configuration
        self.effects = effects
        self.link = link
        self.logger = logger
        maintenance = EtcdMaintenance(host: configuration.name)
    }

    mutating func reconcile() async throws { interval = try await pass() ? Self.busyInterval : Self.idleInterval }

    /// Returns whether there may be more to do.
    private mutating func pass() async throws -> Bool {
        let datastore = try await effects.datastore(at: configuration.address)
        guard let space = datastore.space, try await datastore.isMember() else {
            await link.record(databaseSize: nil)
            return false
        }
        // The health check reports a member that does not respond.
        guard let membership = try? await datastore.membership() else { return true }
        await link.record(databaseSize: try await space.size())
        let isLeader = membership.members.contains { $0.name == configuration.name && $0.id == membership.leader }
        guard isLeader || membership.alarm != nil else { return false }
        let etcd = try await space.observe()
        // The hosts are read last, so that their tasks are current, and only if they could hold up a step.
        var trial = maintenance
        let isDue = etcd.alarm == nil && trial.nextStep(for: etcd, hosts: [], at: effects.time.uptime) != nil
        let hosts = isDue ? await hostMachines() : nil
        guard let step = maintenance.nextStep(for: etcd, hosts: hosts, at: effects.time.uptime) else {
            return etcd.alarm != nil
        }
        logger.notice("maintaining etcd", metadata: ["step": "\(step)", "alarm": "\(etcd.alarm?.rawValue ?? "none")"])
        do {
            try await space.perform(step)
        } catch {
            maintenance.stepDidFail()
            throw error
        }
        return true
    }

    private func hostMachines() async -> [HostMachine]? {
        guard let owner = await link.owner() else { return nil }
        return try? await owner.client.list(HostMachine.self, namespace: owner.namespace)
    }
}
