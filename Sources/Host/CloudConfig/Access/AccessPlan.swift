/// The users, passwords, groups, sudo rules and SSH keys that all documents of a host give, together.
public struct AccessPlan: Sendable, Hashable {
    /// The action that prints the grants that a host has recorded. For keys, it prints only whose they are.
    public static let inventory = StageAction(
        "the list of managed users",
        script: #"""
            [ ! -d \#(Grant.directory) ] || ls \#(Grant.directory)
            getent passwd | while IFS=: read -r user _ id _ _ home _; do
                file=$home/.ssh/authorized_keys
                [ -f "$file" ] && [ "$(stat -Lc %u "$file")" = "$id" ] || continue
                if grep -q ' \#(Grant.keyMarker)$' "$file"; then echo "$user:key:"; fi
            done
            """#)

    /// All grants, also those of steps that have conditions or belong to an installation, an upgrade or a reset. Such a
    /// step gives access only when it runs, and the access lasts for as long as the step is in a document.
    private let wanted: Set<Grant>
    /// The steps that give access whenever a host runs, without their other actions.
    private let steps: [StageStep]

    /// - Parameter plans: All plans of the host. Of two passwords for a user, the later one applies.
    public init(_ plans: [StagePlan]) {
        wanted = Set(plans.flatMap { $0.stages.values.joined() }.flatMap(\.actions).flatMap(\.grants))
        let stages: [StageName] = [.rootfs, .initramfs, .fs, .network, .boot, .reconcile]
        steps = stages.flatMap { stage in plans.flatMap { $0.steps(for: stage) } }.compactMap { step in
            var step = step
            step.actions.removeAll { $0.grants.isEmpty }
            return step.conditions.isEmpty && !step.actions.isEmpty ? step : nil
        }
    }

    /// Returns the steps that take back what is no longer given, followed by those that give the rest.
    ///
    /// - Parameter inventory: The output of ``inventory``.
    public func steps(after inventory: String) -> [StageStep] {
        let recorded = inventory.split(separator: "\n").compactMap { Grant(name: $0) }
        // Keys are removed while their user still exists.
        let keys = recorded.filter { $0.kind == .key }.map { owner in
            let kept = wanted.filter { $0.kind == .key && $0.user == owner.user }.map(\.detail)
            return StageAction.revokeKeys(of: owner.user, except: kept.sorted())
        }
        let others = recorded.filter { $0.kind != .key && !wanted.contains($0) }.map(StageAction.revoke)
        return (keys + others).map { StageStep(actions: [$0]) } + steps
    }
}
