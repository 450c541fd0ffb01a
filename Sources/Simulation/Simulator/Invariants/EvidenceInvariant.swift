import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine
import Revisions

/// No status is newer than its evidence. An agent's report is true of its machine. A HostMachine's status is a report
/// of its agent, and never reverts to an older one. An update's status for a host follows a report of that host's
/// agent.
struct EvidenceInvariant: Invariant {
    let name = "no status is newer than its evidence"
    /// The reports of each host's agent in order, and the index of the newest one that was written to a status.
    private var agentReports: [Int: [HostReport]] = [:]
    private var writtenIndices: [Int: Int] = [:]
    /// The tasks and phases that each host's agent has reported.
    private var phases: [Int: Set<TaskPhase>] = [:]
    /// The operating systems and Kubernetes versions that each host's agent has reported running.
    private var systems: [Int: Set<String>] = [:]
    private var commits: [Int: CommitRecord] = [:]

    private struct TaskPhase: Hashable {
        var id: String
        var phase: HostTaskStatus.Phase
    }

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .writesVariables(let host, let write, isCommit: true):
            commits[host, default: CommitRecord()].commits(write.variables.committed)
            return []
        case .failed(let host, .commit):
            commits[host, default: CommitRecord()].fails()
            return []
        case .reports(let host, let report): return checkReport(report, of: host, in: world)
        case .wrote(let stored?, let mutation, _, let author):
            guard case .updateStatus = mutation else { return [] }
            if stored.groupKind == HostMachine.groupKind {
                return checkStatus(HostMachine(stored), by: author, in: world)
            }
            if stored.groupKind == ClusterUpdate.groupKind {
                return check(ClusterUpdate(stored), by: author, in: world)
            }
            return []
        default: return []
        }
    }

    // MARK: Reports

    private mutating func checkReport(_ report: HostReport, of host: Int, in world: SimulatedWorld) -> [String] {
        agentReports[host, default: []].append(report)
        if let running = report.running { systems[host, default: []].insert(running.versionKey) }
        if let repair = report.repair, repair.id != report.task?.id {
            phases[host, default: []].insert(TaskPhase(id: repair.id, phase: repair.phase))
        }
        var violations = falseClaims(of: report, host, world)
        if let task = report.task, phases[host, default: []].insert(TaskPhase(id: task.id, phase: task.phase)).inserted
        {
            if task.phase == .done { violations += falseClaimsOfCompletion(of: task.id, host, world) }
            if task.phase == .reverted {
                violations += falseClaimsOfRollback(from: task.id, report.running, host, world)
            }
        }
        return violations.map { "\(world.machines[host].name) reports \($0)" }
    }

    private func falseClaims(of report: HostReport, _ host: Int, _ world: SimulatedWorld) -> [String] {
        let machine = world.machines[host]
        var violations: [String] = []
        if report.booted != machine.bootedSlot { violations.append("the wrong booted slot") }
        if report.bootID != world.bootID(of: host) { violations.append("the ID of another boot") }
        let isCommitted =
            (commits[host] ?? CommitRecord()).holds(report.committed)
            || report.committed == machine.disk.blocks.current?.committed
        if !isCommitted {
            violations.append("that slot \(report.committed.rawValue) is committed, which never happened")
        }
        for slot in Slot.allCases {
            guard let content = report.slots[slot], content.isComplete else { continue }
            if machine.disk.slots[slot]?.digest != content.digest {
                violations.append("that slot \(slot.rawValue) contains \(content.version), which it does not")
            }
        }
        // An incomplete slot has no digest to compare with.
        if let running = report.running, let digest = machine.digest, running.osDigest != digest {
            violations.append("that it runs \(running.osVersion), which it has not booted")
        }
        return violations
    }

    private func falseClaimsOfCompletion(of id: String, _ host: Int, _ world: SimulatedWorld) -> [String] {
        let machine = world.machines[host]
        guard let task = machine.agent.seen?.task, task.id == id, let target = task.target else { return [] }
        var violations: [String] = []
        if task.type == .repave || task.type == .bootstrap, machine.digest != target.osDigest {
            violations.append("that \(id) is done, but it has not booted \(target.osVersion)")
        }
        if machine.disk.blocks.current?[machine.bootedSlot].isSuccessful != true {
            violations.append("that \(id) is done, but it has not marked the booted slot successful")
        }
        if machine.disk.kubernetes != target.kubernetesVersion {
            violations.append("that \(id) is done, but it runs Kubernetes \(machine.disk.kubernetes)")
        }
        return violations
    }

    /// Checks a rollback. Booting the previous slot does not by itself revert Kubernetes.
    private func falseClaimsOfRollback(
        from id: String, _ running: HostState?, _ host: Int, _ world: SimulatedWorld
    ) -> [String] {
        let version = world.machines[host].disk.kubernetes
        // A host that was reset during its rollback has no version, and one that lost its journal may not know it.
        guard let reported = running?.kubernetesVersion, !reported.isEmpty, !version.isEmpty, reported != version else {
            return []
        }
        return ["that it has rolled back \(id), but it runs Kubernetes \(version)"]
    }

    // MARK: Statuses

    private mutating func checkStatus(_ machine: HostMachine, by author: String, in world: SimulatedWorld) -> [String] {
        guard machine.bootID != nil, let host = world.index(of: machine.hostName) else { return [] }
        let reports = agentReports[host] ?? []
        guard let index = reports.lastIndex(where: { isContained($0, in: machine) }) else {
            return ["\(author) writes a status of \(machine.hostName) that its agent never reported"]
        }
        defer { writtenIndices[host] = max(writtenIndices[host] ?? 0, index) }
        guard let last = writtenIndices[host], index < last else { return [] }
        return ["\(author) writes a status of \(machine.hostName) that is older than the previous one"]
    }

    /// Whether the status contains the report: writing it again changes nothing.
    private func isContained(_ report: HostReport, in machine: HostMachine) -> Bool {
        var again = machine
        report.write(into: &again)
        return again == machine
    }

    private func check(_ update: ClusterUpdate, by author: String, in world: SimulatedWorld) -> [String] {
        let entries = update.hostStatuses
        let violations = entries.flatMap { entry -> [String] in
            let name = entry.name
            guard let host = world.index(of: name) else { return [] }
            return falseClaims(of: entry, update, host, world).map {
                "\(author) reports for \(name) in \(update.name) \($0)"
            }
        }
        guard update.phase == .completed else { return violations }
        let open = entries.filter { $0.phase != .done }.map { $0.name }
        return violations + open.map { "\(author) reports that \(update.name) has completed, but \($0) is not done" }
    }

    private func falseClaims(
        of entry: HostRolloutStatus, _ update: ClusterUpdate, _ host: Int, _ world: SimulatedWorld
    ) -> [String] {
        guard let task = entry.taskPhase else {
            guard entry.phase == .done, update.plan.impact.touchesHosts, !hasRun(update, host, world) else { return [] }
            return ["that it is done, which its agent never reported"]
        }
        let isReported = phases[host]?.contains { $0.phase == task && update.issued(taskID: $0.id) }
        if isReported != true { return ["that its task is \(task.rawValue), which its agent never reported"] }
        guard let phase = entry.phase, phase == .done || phase == .settling, task != .done else { return [] }
        return ["that it is \(phase.rawValue) while its task is \(task.rawValue)"]
    }

    /// Whether the host's agent has ever reported running the update's target.
    private func hasRun(_ update: ClusterUpdate, _ host: Int, _ world: SimulatedWorld) -> Bool {
        let target = world.hub.get(ClusterRevision.self, namespace: update.namespace, name: update.toRevision)
        let pool = update.plan.hosts.first { $0.name == world.machines[host].name }?.poolID
        return target.map { systems[host]?.contains($0.forPool(pool).hostState.versionKey) ?? false } ?? true
    }
}

extension HostState {
    fileprivate var versionKey: String { "\(self.osDigest) \(self.kubernetesVersion)" }
}
