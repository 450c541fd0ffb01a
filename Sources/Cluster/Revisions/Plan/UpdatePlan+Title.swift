import CorbelAPI

extension UpdatePlan {
    /// The two main changes in a few words, such as `Debian 13.1 → 13.2, till: replicas`. It has no values, since it
    /// is sent with alerts.
    public var title: String {
        let layers = diff.changedLayers
        let versions = layers.compactMap(Self.title(ofVersions:))
        // A new OS image or Kubernetes version changes the rendered objects of other layers as a side effect.
        let others = layers.filter { Self.title(ofVersions: $0) == nil }.compactMap {
            Self.title(ofEdit: $0, namesObjects: versions.isEmpty)
        }
        var parts: [String] = []
        for part in versions + others + diff.settings.map(Self.title(ofSetting:)) where !parts.contains(part) {
            parts.append(part)
        }
        if parts.isEmpty { parts = diff.variables.map { "Variable \($0.name)" } }
        let more = parts.count > 2 ? " and \(parts.count - 2) more" : ""
        let text = parts.isEmpty ? "Profile versions" : parts.prefix(2).joined(separator: "; ") + more
        return String(((isRevert ? "Revert: " : "") + text).prefix(200))
    }

    private static func title(ofVersions layer: PlanRecord.Layer) -> String? {
        if layer.change == .added { return "Add \(layer.to ?? layer.name)" }
        if layer.change == .removed { return "Remove \(layer.name)" }
        guard let from = layer.from, let to = layer.to, from != to else { return nil }
        let old = from.split(separator: " ")
        let new = to.split(separator: " ")
        guard old.count == 2, new.count == 2, old[0] == new[0] else { return "\(from) → \(to)" }
        let name =
            switch layer.type {
            case .k8s: "Kubernetes"
            // Palette's pack for any image.
            case .os where old[0] == "edge-native-byoi": "OS"
            case .os: old[0].prefix(1).uppercased() + old[0].dropFirst()
            default: String(old[0])
            }
        return "\(name) \(old[1]) → \(new[1])"
    }

    private static func title(ofEdit layer: PlanRecord.Layer, namesObjects: Bool) -> String? {
        let paths = layer.changes.map { $0.path }
        let objects = paths.filter { $0.hasPrefix("manifests/") || $0.hasPrefix("hooks/") }
        let values = paths.filter { !objects.contains($0) && $0 != "content" }.map { path in
            path.hasPrefix("charts.") ? path.split(separator: ".").dropFirst(2) : path.split(separator: ".")[...]
        }
        guard namesObjects || !values.isEmpty else { return nil }
        let names =
            values.isEmpty
            ? objects.map { String($0.split(separator: "/").last ?? "") }
            : values.map { $0.suffix(2).joined(separator: ".") }
        let distinct = Set(names).sorted()
        let listed = distinct.prefix(2).joined(separator: ", ") + (distinct.count > 2 ? ", …" : "")
        return "\(layer.name): \(distinct.isEmpty ? "objects" : listed)"
    }

    private static func title(ofSetting change: PlanRecord.Change) -> String {
        let titles = [
            "spec.site": "Site properties", "edgehost/": "Site properties of \(change.hosts.first ?? "a host")",
            "spec.sshAuthorizedKeys": "SSH keys", "userData": "User data", "spec.backup": "Backup policy",
            "spec.caRotation": "CA rotation", "spec.network": "API endpoint",
        ]
        return titles.first { change.path.hasPrefix($0.key) }?.value ?? "Values of a pool"
    }
}
