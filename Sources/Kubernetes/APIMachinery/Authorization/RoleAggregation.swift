public import CorbelAPI

/// Aggregation of the rules of other ClusterRoles (`aggregationRule`).
public enum RoleAggregation {
    /// Returns the rules that an aggregated role should have: those of every other role that one of its selectors
    /// matches, in the order of the selectors and then of the roles' names, without duplicates. `nil` if the role
    /// has rules of its own.
    ///
    /// A selected role that is aggregated itself contributes its computed rules, not its stored ones. Roles that
    /// aggregate each other therefore converge immediately, and keep only rules that come from a non-aggregated role.
    public static func rules(of role: ClusterRole, among roles: [ClusterRole]) -> [PolicyRule]? {
        guard role.aggregationSelectors != nil else { return nil }
        let sorted = roles.sorted { $0.name < $1.name }
        var visited: Set<String> = [role.name]
        var known: Set<PolicyRule> = []
        var rules: [PolicyRule] = []
        var next = [role]
        while let source = next.popLast() {
            guard let selectors = source.aggregationSelectors else {
                for rule in source.rules where known.insert(rule).inserted { rules.append(rule) }
                continue
            }
            var selected: [ClusterRole] = []
            for selector in selectors.compactMap({ try? LabelSelector(object: $0, at: "") }) {
                for other in sorted where selector.matches(other.labels) && !visited.contains(other.name) {
                    visited.insert(other.name)
                    selected.append(other)
                }
            }
            next += selected.reversed()
        }
        return rules
    }

    /// Returns the roles whose rules are out of date, with the rules that they should have. The order of the
    /// rules does not matter.
    public static func outdated(_ roles: [ClusterRole]) -> [ClusterRole] {
        roles.compactMap { role in
            guard let rules = rules(of: role, among: roles), Set(rules) != Set(role.rules) else { return nil }
            var role = role
            role.rules = rules
            return role
        }
    }
}
