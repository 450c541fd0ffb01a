import ControlLoop
import CorbelAPI
import HostStateMachine

/// An image or a Kubernetes version that failed on a host is not retried there unless a user requests it.
///
/// An image has failed if the boot loader fell back from it, or if the agent rolled back with the cause `Host`. A
/// Kubernetes version has failed if its upgrade task has. Approving another update retries a version; an image needs
/// another attempt of its update.
struct RetryInvariant: Invariant {
    let name = "a failed image or version is retried only on request"
    private var booted: [Int: String] = [:]
    /// The images that failed on each host, with the task in which they did.
    private var failedImages: [Int: [String: String]] = [:]
    /// The images that the boot loaders fell back from, until the agents have recorded it.
    private var unrecorded: [Int: String] = [:]
    /// The tasks that failed on each host after they had started to upgrade Kubernetes.
    private var failedUpgrades: [Int: Set<String>] = [:]
    /// What each host has tried in its latest task.
    private var trials: [Int: Trial] = [:]

    private struct Trial {
        var task: String
        var image: String?
        var upgrades = false
    }

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .booted(let host): recordBoot(of: host, in: world)
        case .reports(let host, let report):
            // The boot variables may have been corrupted between the boot and the agent's start.
            if world.machines[host].disk.blocks.isDamaged { dropUnrecordedFailure(on: host, in: world) }
            unrecorded[host] = nil
            recordEnd(of: report.task, on: host)
        case .writesSlot(let host, _, let digest): return check(digest, on: host, isWritten: true, in: world)
        case .writesVariables(let host, let write, isCommit: true):
            if let digest = world.machines[host].disk.digest(of: write.variables.committed) {
                failedImages[host]?[digest] = nil
            }
        case .writesVariables(let host, let write, isCommit: false):
            let (disk, slot) = (world.machines[host].disk, write.variables.first)
            guard slot != world.machines[host].bootedSlot, let digest = disk.digest(of: slot),
                write.variables[slot].triesLeft > disk.blocks.current?[slot].triesLeft ?? 0
            else { return [] }
            return check(digest, on: host, isWritten: false, in: world)
        case .upgrades(let host, let version):
            guard let task = world.machines[host].agent.stateMachine.record.current?.task else { return [] }
            recordTrial(task, on: host) { $0.upgrades = true }
            guard failedUpgrades[host]?.contains(task.id) == true else { return [] }
            return ["\(world.machines[host].name) upgrades to Kubernetes \(version) again, which has failed on it"]
        default: break
        }
        return []
    }

    private mutating func recordTrial(_ task: HostTask, on host: Int, _ change: (inout Trial) -> Void) {
        var trial = trials[host].flatMap { $0.task == task.id ? $0 : nil } ?? Trial(task: task.id)
        change(&trial)
        trials[host] = trial
    }

    private mutating func recordBoot(of host: Int, in world: SimulatedWorld) {
        let digest = world.machines[host].digest
        dropUnrecordedFailure(on: host, in: world)
        guard let last = booted.updateValue(digest ?? "", forKey: host), last != digest else { return }
        let task = HostJournal.replay(world.machines[host].disk.journal).record.current?.task
        if world.behaviour(of: last, on: host).watchdog != nil, remembersTrial(on: host, in: world) {
            failedImages[host, default: [:]][last] = task?.id ?? ""
            unrecorded[host] = last
        }
        if let task, task.target?.osDigest == digest { recordTrial(task, on: host) { $0.image = digest } }
    }

    private mutating func dropUnrecordedFailure(on host: Int, in world: SimulatedWorld) {
        guard let image = unrecorded[host], !remembersTrial(on: host, in: world) else { return }
        failedImages[host]?[image] = nil
        unrecorded[host] = nil
    }

    /// Whether the boot variables record that the other slot was tried. A power cut during the boot loader's write can
    /// lose that record.
    private func remembersTrial(on host: Int, in world: SimulatedWorld) -> Bool {
        let booted = world.machines[host].bootedSlot
        guard let variables = world.machines[host].disk.blocks.current else { return false }
        return variables.first != booted || variables[booted.other].isFailed
    }

    private mutating func recordEnd(of task: HostTaskStatus?, on host: Int) {
        guard let task, task.phase == .reverted || task.phase == .failed, let trial = trials[host],
            trial.task == task.id
        else { return }
        if trial.upgrades { failedUpgrades[host, default: []].insert(task.id) }
        // A full disk would fail any image, as would boot variables that cannot be written.
        let diskReasons: [HostTaskStatus.Reason?] = [
            .noSpace, .bootLoaderCannotWrite,
            .bootVariablesNotWritable,
        ]
        guard let image = trial.image, task.phase == .reverted, task.cause == .host, !diskReasons.contains(task.reason)
        else { return }
        // A command that fails while a host joins may be the cluster's fault, and the host tries again by itself.
        if task.type == .bootstrap, task.reason == .commandFailed { return }
        failedImages[host, default: [:]][image] = task.id
    }

    /// - Parameter isWritten: Whether the image is written to a slot, or the slot that has it is put on trial.
    private mutating func check(
        _ digest: String, on host: Int, isWritten: Bool, in world: SimulatedWorld
    ) -> [String] {
        guard let failure = failedImages[host]?[digest] else { return [] }
        // Read the journal: the HostMachine may have another task by now, or be unreachable.
        let task = world.machines[host].agent.stateMachine.record.current?.task
        if let task, isRequested(task, after: failure) {
            // The image counts as failed until its trial starts.
            if !isWritten { failedImages[host]?[digest] = nil }
            return []
        }
        let verb = isWritten ? "writes" : "starts"
        return ["\(world.machines[host].name) \(verb) an image that has already failed on it"]
    }

    /// Whether a user has requested the retry. Only a user starts an update's next attempt; within an attempt, a host
    /// may get the same task twice.
    private func isRequested(_ task: HostTask, after failure: String) -> Bool {
        if task.parameters.retriesFailedImage { return true }
        let (parts, before) = (task.id.split(separator: "-"), failure.split(separator: "-"))
        guard task.type != .bootstrap, parts.dropLast() == before.dropLast(),
            let attempt = parts.last.flatMap({ Int($0) }),
            let last = before.last.flatMap({ Int($0) })
        else { return false }
        return attempt > last
    }
}
