import ControlLoop
import CorbelAPI
import HostStateMachine

/// Invariant 3: an image or a Kubernetes version that failed on a host is not tried there again unless a user asks for it.
///
/// An image has failed if the boot loader fell back from it, whatever others conclude, or if the agent rolled back from
/// it and found the host at fault. A Kubernetes version has failed if the task that upgraded to it has. A user who
/// approves another update with that version asks for it; an image needs another attempt at its update.
struct RetryInvariant: Invariant {
    let name = "what failed on a host is not tried there again unless a user asks for it"
    private var booted: [Int: String] = [:]
    /// The images that failed on each host, with the task in which they did.
    private var failedImages: [Int: [String: String]] = [:]
    /// The images that the boot loaders fell back from, until the agents have recorded it.
    private var unrecorded: [Int: String] = [:]
    /// The tasks that failed on each host after they had begun to upgrade Kubernetes.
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
        case .booted(let host): noteBoot(of: host, in: world)
        case .reports(let host, let report):
            // The variables may have rotted between the boot and the agent's start.
            if world.machines[host].disk.blocks.isDamaged { excuseForgottenTrial(on: host, in: world) }
            unrecorded[host] = nil
            noteEnd(of: report.task, on: host)
        case .writesSlot(let host, _, let digest): return judge(digest, on: host, isWritten: true, in: world)
        case .writesVariables(let host, let write, isCommit: true):
            if let digest = world.machines[host].disk.digest(of: write.variables.committed) {
                failedImages[host]?[digest] = nil
            }
        case .writesVariables(let host, let write, isCommit: false):
            let (disk, slot) = (world.machines[host].disk, write.variables.first)
            guard slot != world.machines[host].bootedSlot, let digest = disk.digest(of: slot),
                write.variables[slot].triesLeft > disk.blocks.current?[slot].triesLeft ?? 0
            else { return [] }
            return judge(digest, on: host, isWritten: false, in: world)
        case .upgrades(let host, let version):
            guard let task = world.machines[host].agent.plan.record.current?.task else { return [] }
            note(task, on: host) { $0.upgrades = true }
            guard failedUpgrades[host]?.contains(task.id) == true else { return [] }
            return ["\(world.machines[host].name) upgrades to Kubernetes \(version) again, which has failed on it"]
        default: break
        }
        return []
    }

    private mutating func note(_ task: HostTask, on host: Int, _ change: (inout Trial) -> Void) {
        var trial = trials[host].flatMap { $0.task == task.id ? $0 : nil } ?? Trial(task: task.id)
        change(&trial)
        trials[host] = trial
    }

    private mutating func noteBoot(of host: Int, in world: SimulatedWorld) {
        let digest = world.machines[host].digest
        excuseForgottenTrial(on: host, in: world)
        guard let last = booted.updateValue(digest ?? "", forKey: host), last != digest else { return }
        let task = HostJournal.replay(world.machines[host].disk.journal).record.current?.task
        if world.behaviour(of: last, on: host).watchdog != nil, remembersTrial(on: host, in: world) {
            failedImages[host, default: [:]][last] = task?.id ?? ""
            unrecorded[host] = last
        }
        if let task, task.target?.osDigest == digest { note(task, on: host) { $0.image = digest } }
    }

    private mutating func excuseForgottenTrial(on host: Int, in world: SimulatedWorld) {
        guard let image = unrecorded[host], !remembersTrial(on: host, in: world) else { return }
        failedImages[host]?[image] = nil
        unrecorded[host] = nil
    }

    /// Whether the boot variables tell that the other slot was tried. If power fails as the boot loader writes them,
    /// they may be those from before the trial, and the host cannot know of it.
    private func remembersTrial(on host: Int, in world: SimulatedWorld) -> Bool {
        let booted = world.machines[host].bootedSlot
        guard let variables = world.machines[host].disk.blocks.current else { return false }
        return variables.first != booted || variables[booted.other].isFailed
    }

    private mutating func noteEnd(of task: HostTaskStatus?, on host: Int) {
        guard let task, task.phase == .reverted || task.phase == .failed, let trial = trials[host],
            trial.task == task.id
        else { return }
        if trial.upgrades { failedUpgrades[host, default: []].insert(task.id) }
        // A full disk would fail any image, as would boot variables that cannot be written.
        let ofDisk = ["NoSpace", "BootLoaderCannotWrite", "BootVariablesNotWritable"]
        guard let image = trial.image, task.phase == .reverted, task.cause == .host, !ofDisk.contains(task.reason)
        else { return }
        // A command that fails while a host joins may be the cluster's fault, and the host tries again by itself.
        if task.id.hasPrefix("bootstrap-"), task.reason == "CommandFailed" { return }
        failedImages[host, default: [:]][image] = task.id
    }

    /// - Parameter isWritten: Whether the image is written to a slot, or the slot that has it is put on trial.
    private mutating func judge(
        _ digest: String, on host: Int, isWritten: Bool, in world: SimulatedWorld
    ) -> [String] {
        guard let failure = failedImages[host]?[digest] else { return [] }
        // What the planes say now may be another task, or nothing at all while the site does not answer.
        let task = world.machines[host].agent.plan.record.current?.task
        if let task, isRequested(task, after: failure) {
            // If it does not fail again, it no longer counts as failed. Until it has started, it does.
            if !isWritten { failedImages[host]?[digest] = nil }
            return []
        }
        let deed = isWritten ? "writes" : "starts"
        return ["\(world.machines[host].name) \(deed) an image that has already failed on it"]
    }

    /// Whether a user wants the task in spite of the failure. Only a user can start an update's next attempt. During an
    /// attempt, a host may be given another task and then this one again.
    private func isRequested(_ task: HostTask, after failure: String) -> Bool {
        if task.parameters["retryFailedImage"] == "true" { return true }
        let (parts, before) = (task.id.split(separator: "-"), failure.split(separator: "-"))
        guard task.type != .bootstrap, parts.dropLast() == before.dropLast(),
            let attempt = parts.last.flatMap({ Int($0) }),
            let last = before.last.flatMap({ Int($0) })
        else { return false }
        return attempt > last
    }
}
