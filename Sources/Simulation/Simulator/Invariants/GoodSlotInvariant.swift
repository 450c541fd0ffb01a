import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine

/// The only good slot is never written, only the agent commits a slot, and a host always boots again.
struct GoodSlotInvariant: Invariant {
    let name = "every host always has a good slot"
    /// The last commit of each host's agent, even if the boot blocks were damaged since.
    private var commits: [Int: CommitRecord] = [:]

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .writesSlot(let host, let slot, _): return checkSlotWrite(slot, of: world.machines[host])
        case .writesVariables(let host, let write, let isCommit):
            if isCommit { commits[host, default: CommitRecord()].commits(write.variables.committed) }
            return isCommit ? checkCommit(write, on: host, world) : checkVariablesWrite(write, on: host, world)
        case .failed(let host, .commit):
            commits[host, default: CommitRecord()].fails()
            return []
        case .bricked(let host): return ["\(world.machines[host].name) no longer boots"]
        default: return []
        }
    }

    private func checkSlotWrite(_ slot: Slot, of machine: SimulatedMachine) -> [String] {
        var violations: [String] = []
        let variables = machine.disk.blocks.current
        if slot == machine.bootedSlot { violations.append("\(machine.name) writes the slot that it has booted") }
        if slot == variables?.committed { violations.append("\(machine.name) writes its committed slot") }
        if variables?.first == slot {
            violations.append("\(machine.name) writes the slot that its boot loader tries first")
        }
        if let flags = variables?[slot], !flags.isFailed, flags.isSuccessful || flags.triesLeft > 0 {
            violations.append("\(machine.name) writes a slot that its boot loader may start")
        }
        return violations
    }

    private func checkVariablesWrite(_ write: BootWrite, on host: Int, _ world: SimulatedWorld) -> [String] {
        let machine = world.machines[host]
        guard let present = machine.disk.blocks.current?.committed, present != write.variables.committed,
            !(commits[host] ?? CommitRecord()).holds(write.variables.committed)
        else { return [] }
        return ["\(machine.name) changes its committed slot without a commit"]
    }

    private func checkCommit(_ write: BootWrite, on host: Int, _ world: SimulatedWorld) -> [String] {
        let machine = world.machines[host]
        var violations: [String] = []
        if write.variables.committed != machine.bootedSlot {
            violations.append("\(machine.name) commits a slot that is not booted")
        }
        let behaviour = world.behaviour(on: host)
        if behaviour != .good { violations.append("\(machine.name) commits a bad system (\(behaviour.rawValue))") }
        return violations
    }
}
