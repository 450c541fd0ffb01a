import CorbelAPI
import HostStateMachine

/// What the program `agent-image` keeps on a host's disk. Every agent image works.
struct SimulatedAgentImages {
    private var committed: [Slot: String] = [:]
    private var trial: (slot: Slot, image: String?, state: AgentFacts.Trial)?

    func facts(booted: Slot) -> AgentFacts {
        var facts = AgentFacts()
        facts.canBeReplaced = true
        (facts.image, facts.imageOfOtherSlot) = (committed[booted], committed[booted.other])
        if let trial, trial.slot == booted { (facts.image, facts.trial) = (trial.image, trial.state) }
        return facts
    }

    mutating func apply(_ operation: AgentOperation, booted: Slot) {
        switch operation {
        case .download: break
        case .select(let digest, let slot): committed[slot] = digest
        case .startTrial(let digest, _): trial = (booted, digest, .started)
        case .confirm: trial?.state = .confirmed
        case .commit: if let trial = trial.take() { committed[trial.slot] = trial.image }
        case .revert: trial = nil
        }
    }
}
