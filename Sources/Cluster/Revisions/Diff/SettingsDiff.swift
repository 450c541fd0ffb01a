import CorbelAPI

/// Compares the settings of two revisions. A change that concerns a single host names it in `hosts`.
enum SettingsDiff {
    private typealias Change = PlanRecord.Change

    static func changes(from old: ClusterSettings, to new: ClusterSettings) -> [PlanRecord.Change] {
        if old == new { return [] }
        let groups: [[Change]] = [
            site(from: old.site, to: new.site, at: "spec.site"), hosts(from: old, to: new),
            keys(from: old.sshAuthorizedKeys, to: new.sshAuthorizedKeys),
            userData(from: old.userData?.parts ?? [:], to: new.userData?.parts ?? [:]),
            ValueDiff().differences(from: old.backup.json, to: new.backup.json).map {
                Change("spec.backup.\($0.path)", from: $0.from, to: $0.to, SettingsRule.backup)
            },
            rotation(from: old.caRotation, to: new.caRotation), endpoints(from: old.endpoints, to: new.endpoints),
        ]
        return Array(groups.joined())
    }

    private static func endpoints(from old: ClusterEndpoints?, to new: ClusterEndpoints?) -> [Change] {
        guard let first = (old ?? new)?.first, old != new else { return [] }
        let (before, after) = (old?.served ?? [first], new?.served ?? [first])
        func text(_ endpoints: [APIEndpoint]) -> String? {
            let texts = endpoints.compactMap(\.text)
            return texts.isEmpty ? nil : texts.joined(separator: " and ")
        }
        let removes = before.contains { $0.host != nil && !after.contains($0) }
        let rule = removes ? SettingsRule.endpointRemoved : SettingsRule.endpointAdded
        return [Change("spec.network.controlPlaneEndpoint", from: text(before), to: text(after), rule)]
    }

    private static func rotation(from old: CARotation, to new: CARotation) -> [Change] {
        if old == new { return [] }
        let rule = new < old ? SettingsRule.rotationUndone : SettingsRule.rule(forRotation: new.step)
        return [Change("spec.caRotation", from: old.text, to: new.text, rule)]
    }

    private static func site(from old: SiteSettings, to new: SiteSettings, at path: String) -> [Change] {
        var changes = ValueDiff().differences(from: old.properties.json, to: new.properties.json).map { difference in
            let rule = SettingsRule.rule(forSiteProperty: difference.path.dotted.prefix { $0 != "." && $0 != "[" })
            return Change("\(path).\(difference.path)", from: difference.from, to: difference.to, rule)
        }
        if old.credentials != new.credentials {
            changes.append(masked("\(path).proxy.credentials", old.credentials, new.credentials, SettingsRule.proxy))
        }
        return changes
    }

    private static func hosts(from old: ClusterSettings, to new: ClusterSettings) -> [Change] {
        Set((old.hosts + new.hosts).map { $0.name }).sorted().flatMap { name -> [Change] in
            let (before, after) = (old.host(name), new.host(name))
            guard let from = before?.site ?? after?.joinedWith, let to = after?.site ?? before?.joinedWith else {
                return []
            }
            return site(from: from, to: to, at: "edgehost/\(name) spec.site").map { change in
                var change = change
                change.hosts = [name]
                return change
            }
        }
    }

    private static func keys(from old: [String], to new: [String]) -> [Change] {
        let path = "spec.sshAuthorizedKeys"
        let removed = old.filter { !new.contains($0) }.map { Change(path, from: $0, to: nil, SettingsRule.keyRemoved) }
        return removed + new.filter { !old.contains($0) }.map { Change(path, from: nil, to: $0, SettingsRule.keyAdded) }
    }

    private static func userData(from old: [String: String], to new: [String: String]) -> [Change] {
        Set(old.keys).union(new.keys).sorted().filter { old[$0] != new[$0] }.map { part in
            masked("userData.\(part)", old[part], new[part], SettingsRule.rule(forUserData: part))
        }
    }

    private static func masked(_ path: String, _ old: String?, _ new: String?, _ rule: ImpactRule) -> Change {
        Change(path, from: old.map { _ in RevisionDiff.mask }, to: new.map { _ in RevisionDiff.mask }, rule)
    }
}
