import ControlLoop
import CorbelAPI
import HostStateMachine
import ClusterControllers
import Revisions

/// Invariant 6: no status is newer than its evidence. What an agent reports is true of its machine. What a HostMachine shows
/// is what its agent reported, and never older than what was shown before. What an update says of a host, its agent
/// reported first.
struct EvidenceInvariant: Invariant {
    let name = "no status is newer than its evidence"
    /// The reports of each host's agent, in order, and the last one that was shown.
    private var said: [Int: [HostReport]] = [:]
    private var shown: [Int: Int] = [:]
    /// The tasks and phases that each host's agent has reported.
    private var phases: [Int: Set<String>] = [:]
    /// The operating systems and Kubernetes versions that each host's agent has reported running.
    private var systems: [Int: Set<String>] = [:]
    private var commits: [Int: CommitRecord] = [:]

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .writesVariables(let host, let write, isCommit: true):
            commits[host, default: CommitRecord()].commits(write.variables.committed)
            return []
        case .failed(let host, .commit):
            commits[host, default: CommitRecord()].fails()
            return []
        case .reports(let host, let report): return hear(report, of: host, in: world)
        case .wrote(let stored?, let intent, _, let author):
            guard case .updateStatus = intent else { return [] }
            if stored.groupKind == HostMachine.groupKind { return show(HostMachine(stored), by: author, in: world) }
            if stored.groupKind == ClusterUpdate.groupKind {
                return judge(ClusterUpdate(stored), by: author, in: world)
            }
            return []
        default: return []
        }
    }

    // MARK: What agents say

    private mutating func hear(_ report: HostReport, of host: Int, in world: SimulatedWorld) -> [String] {
        said[host, default: []].append(report)
        if let running = report.running { systems[host, default: []].insert(running.mark) }
        var broken = untruths(of: report, host, world)
        if let task = report.task, phases[host, default: []].insert(task.mark).inserted {
            if task.phase == .done { broken += untruthsOfEnd(of: task.id, host, world) }
            if task.phase == .reverted { broken += untruthsOfReturn(from: task.id, report.running, host, world) }
        }
        return broken.map { "\(world.machines[host].name) reports \($0)" }
    }

    private func untruths(of report: HostReport, _ host: Int, _ world: SimulatedWorld) -> [String] {
        let machine = world.machines[host]
        var broken: [String] = []
        if report.booted != machine.bootedSlot { broken.append("the wrong booted slot") }
        if report.bootID != world.bootID(of: host) { broken.append("the ID of another boot") }
        let isCommitted =
            (commits[host] ?? CommitRecord()).holds(report.committed)
            || report.committed == machine.disk.blocks.current?.committed
        if !isCommitted { broken.append("that slot \(report.committed.rawValue) is committed, which never happened") }
        for slot in Slot.allCases {
            guard let content = report.slots[slot], content.isComplete else { continue }
            if machine.disk.slots[slot]?.digest != content.digest {
                broken.append("that slot \(slot.rawValue) contains \(content.version), which it does not")
            }
        }
        // An incomplete slot has no digest to compare with.
        if let running = report.running, let digest = machine.digest, running.osDigest != digest {
            broken.append("that it runs \(running.osVersion), which it has not booted")
        }
        return broken
    }

    private func untruthsOfEnd(of id: String, _ host: Int, _ world: SimulatedWorld) -> [String] {
        let machine = world.machines[host]
        guard let task = machine.agent.seen?.task, task.id == id, let target = task.target else { return [] }
        var broken: [String] = []
        if task.type == .repave || task.type == .bootstrap, machine.digest != target.osDigest {
            broken.append("that \(id) is done, but it has not booted \(target.osVersion)")
        }
        if machine.disk.blocks.current?[machine.bootedSlot].isSuccessful != true {
            broken.append("that \(id) is done, but it has not found the booted slot good")
        }
        if machine.disk.kubernetes != target.kubernetesVersion {
            broken.append("that \(id) is done, but it runs Kubernetes \(machine.disk.kubernetes)")
        }
        return broken
    }

    /// Checks a rollback. A slot that is booted again finds Kubernetes as the other slot has left it.
    private func untruthsOfReturn(
        from id: String, _ running: HostState?, _ host: Int, _ world: SimulatedWorld
    ) -> [String] {
        let version = world.machines[host].disk.kubernetes
        // A host that was reset during its rollback has none, and one that lost its journal may not know.
        guard let told = running?.kubernetesVersion, !told.isEmpty, !version.isEmpty, told != version else { return [] }
        return ["that it has rolled back \(id), but it runs Kubernetes \(version)"]
    }

    // MARK: What is shown

    private mutating func show(_ machine: HostMachine, by author: String, in world: SimulatedWorld) -> [String] {
        guard machine.json["status", "bootID"] != nil, let host = world.index(of: machine.hostName) else { return [] }
        let reports = said[host] ?? []
        guard let index = reports.lastIndex(where: { shows($0, machine) }) else {
            return ["\(author) shows a status of \(machine.hostName) that its agent never reported"]
        }
        defer { shown[host] = max(shown[host] ?? 0, index) }
        guard let last = shown[host], index < last else { return [] }
        return ["\(author) shows a status of \(machine.hostName) that is older than the one shown before"]
    }

    /// Whether the status contains the report: writing it again changes nothing.
    private func shows(_ report: HostReport, _ machine: HostMachine) -> Bool {
        var again = machine
        report.write(into: &again)
        return again == machine
    }

    private func judge(_ update: ClusterUpdate, by author: String, in world: SimulatedWorld) -> [String] {
        let entries = update.json["status", "hosts"]?.arrayValue ?? []
        let broken = entries.flatMap { entry -> [String] in
            guard let name = entry["name"]?.stringValue, let host = world.index(of: name) else { return [] }
            return untruths(of: entry, update, host, world).map { "\(author) says of \(name) in \(update.name) \($0)" }
        }
        guard update.phase == .completed else { return broken }
        let open = entries.filter { $0["phase"]?.stringValue != "Done" }.compactMap { $0["name"]?.stringValue }
        return broken + open.map { "\(author) reports that \(update.name) has completed, but \($0) is not done" }
    }

    private func untruths(
        of entry: JSONValue, _ update: ClusterUpdate, _ host: Int, _ world: SimulatedWorld
    ) -> [String] {
        let phase = entry["phase"]?.stringValue
        guard let task = entry["task"]?.stringValue else {
            guard phase == "Done", update.plannedImpact.touchesHosts, !hasRun(update, host, world) else { return [] }
            return ["that it is done, which its agent never reported"]
        }
        let isSaid = phases[host]?.contains { $0.hasPrefix("update-\(update.name)-") && $0.hasSuffix(" \(task)") }
        if isSaid != true { return ["that its task is \(task), which its agent never reported"] }
        let isEnd = phase == "Done" || phase == "Settling"
        return isEnd && task != "Done" ? ["that it is \(phase ?? "") while its task is \(task)"] : []
    }

    /// Whether the host's agent has ever reported running what the update leads to.
    private func hasRun(_ update: ClusterUpdate, _ host: Int, _ world: SimulatedWorld) -> Bool {
        let target = world.hub.get(ClusterRevision.self, namespace: update.namespace, name: update.toRevision)
        return target.map { systems[host]?.contains($0.hostState.mark) ?? false } ?? true
    }
}

extension HostState {
    fileprivate var mark: String { "\(osDigest) \(kubernetesVersion)" }
}

extension HostTaskStatus {
    fileprivate var mark: String { "\(id) \(phase.rawValue)" }
}
