import CorbelAPI

/// Compares the variables of two revisions.
enum VariableDiff {
    private struct Key: Hashable, Comparable {
        var profile: String
        var name: String
        static func < (left: Key, right: Key) -> Bool { (left.profile, left.name) < (right.profile, right.name) }
    }

    static func changes(from old: ClusterRevision?, to new: ClusterRevision) -> [PlanRecord.Variable] {
        let before = byKey(old?.variables ?? [])
        let after = byKey(new.variables)
        return Set(before.keys).union(after.keys).sorted().compactMap { key -> PlanRecord.Variable? in
            guard before[key]?.value != after[key]?.value || before[key]?.secret != after[key]?.secret else {
                return nil
            }
            return PlanRecord.Variable {
                $0.profile = key.profile
                $0.name = key.name
                $0.from = before[key].flatMap(displayedValue)
                $0.to = after[key].flatMap(displayedValue)
            }
        }
    }

    /// Returns the sensitive variables whose value now comes from another Secret, or from another key.
    static func changedSecrets(from old: ClusterRevision, to new: ClusterRevision) -> Set<String> {
        let before = byKey(old.variables)
        return Set(
            new.variables.filter {
                $0.secret != nil && before[Key(profile: $0.profile, name: $0.name)]?.secret != $0.secret
            }
            .map(\.name))
    }

    private static func byKey(_ variables: [RevisionVariable]) -> [Key: RevisionVariable] {
        Dictionary(variables.map { (Key(profile: $0.profile, name: $0.name), $0) }) { $1 }
    }

    private static func displayedValue(_ variable: RevisionVariable) -> JSONValue? {
        variable.secret == nil ? variable.value : .string(RevisionDiff.mask)
    }
}
