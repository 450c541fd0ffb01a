import ControlLoop
import CorbelAPI

/// Replaces a failed host with a spare. The replacement is recorded in an annotation of the pool's EdgeControlPlane or
/// MachineSet, so that it survives a restart of the controller.
struct HostReplacement {
    private let machine: Machine
    /// `nil` for a provisioned host, whose successor gets a new name, a new Machine and so a new instance.
    private let spare: String?
    private let membership: PoolMembership

    /// Returns `nil` if no spare is free.
    init?(of machine: Machine, _ membership: PoolMembership, in scope: ClusterScope) {
        let spare = machine.instanceState == nil ? membership.freeSpare(for: machine.hostName, in: scope) : nil
        guard spare != nil || machine.instanceState != nil else { return nil }
        self.machine = machine
        self.spare = spare
        self.membership = membership
    }

    func decide<Owner: Resource>(for owner: Owner, _ decision: inout Decision) {
        if let spare {
            var changed = owner
            changed.annotations[Annotation.replacements] = membership.replacing(machine.hostName, with: spare)
            decision.update(changed, from: owner)
        } else if machine.hostIsDead {
            return decision.delete(machine)
        }
        var dead = machine
        dead.annotations[Annotation.hostIsDead] = ""
        decision.update(dead, from: machine)
        decision.recordEvent(
            EventDraft(
                about: owner, .warning, reason: "HostReplaced",
                message: "\(spare ?? "a new machine") replaces \(machine.hostName), which has failed"))
    }
}
