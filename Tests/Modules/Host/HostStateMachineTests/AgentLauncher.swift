import CorbelAPI
import HostStateMachine

/// The rules of the program `agent-image`, which `Tests/System/tools/test_agent_image.py` tests on the program itself.
struct AgentLauncher {
    enum Behaviour: CaseIterable {
        case good
        /// The agent ends before it does anything.
        case neverStarts
        /// The agent runs, but receives nothing from its cluster.
        case neverConnects
        /// The agent ends a few seconds after each start.
        case keepsEnding
    }

    private struct Trial {
        var image: String?
        var task: String
        var starts = 0
        var isConfirmed = false
    }

    /// The behaviour of any agent on trial.
    var behaviour = Behaviour.good
    var canBeReplaced = true
    var committed: [Slot: String] = [:]
    /// An agent image that keeps ending once it is committed.
    var failingImage: String?
    private(set) var running = AgentFacts()
    private var trial: Trial?
    private var failedTask: String?
    private var age = Duration.zero

    var isConnected: Bool { trial == nil || behaviour != .neverConnects }

    mutating func start(in slot: Slot) -> AgentFacts {
        trial?.starts += 1
        if let trial, trial.starts > 5 || behaviour == .neverStarts { fail() }
        (running, age) = (AgentFacts(), .zero)
        (running.canBeReplaced, running.failedTask) = (canBeReplaced, failedTask)
        running.image = trial.map(\.image) ?? committed[slot]
        if trial == nil, failingImage != nil, running.image == failingImage {
            (running.image, running.isStandIn) = (nil, true)
        }
        running.imageOfOtherSlot = committed[slot.other]
        running.trial = trial.map { $0.isConfirmed ? .confirmed : .started }
        return running
    }

    /// Lets time pass, and returns whether the agent ends.
    mutating func endsAgent(after time: Duration) -> Bool {
        age += time
        guard let trial else { return false }
        if behaviour == .keepsEnding { return age >= .seconds(15) }
        guard !trial.isConfirmed, age >= Defaults.agentStartTimeout else { return false }
        fail()
        return true
    }

    private mutating func fail() { failedTask = trial.take()?.task }

    mutating func apply(_ operation: AgentOperation, in slot: Slot) {
        switch operation {
        case .download: break
        case .select(let digest, let other): committed[other] = digest
        case .startTrial(let digest, let task): (trial, failedTask) = (Trial(image: digest, task: task), nil)
        case .confirm: trial?.isConfirmed = true
        case .commit: if let trial = trial.take() { committed[slot] = trial.image }
        case .revert: trial = nil
        }
    }
}
