import CloudConfig
import CorbelAPI
import Distributions
import Revisions

/// Finds the values that a user has written and that nothing reads. Those that only repeat the pack's defaults do not
/// count: Palette's profiles contain all values of their packs.
struct UnreadValues {
    /// The maximum number of warnings for a layer.
    private static let limit = 10

    private let source: LayerSource
    /// The paths that are read, each with everything below it.
    private var readers: [[String]]

    /// - Parameter referenced: The paths of the layer's values that macros refer to.
    init(of source: LayerSource, referenced: [[String]]) {
        self.source = source
        readers = referenced + PackSettings.imageLists.map { ["pack", "content", $0] }
        readers += [HostRequirements.path, ["pack", "pinsAddresses"]]
        switch source.layer.type {
        case .os:
            readers += [["stages"], ["options", "system", "uri"], ["options", "system", "arm64Uri"]]
            readers += [["options", "agent", "uri"], ["options", "agent", "arm64Uri"]] + ProviderCredentials.paths
        case .k8s:
            readers.append(ImagePins.valuePath)
            let uses = Distributions.ofPack(source.pack?.packName ?? "")?.valueUses ?? []
            readers += [
                ["stages"], ["options", "kubernetes", "uri"], ["options", "kubernetes", "arm64Uri"],
                MetricsServer.enabledPath, MetricsServer.imagePath, PodSecurityLevel.valuePath,
            ]
            readers += ClientConfig.paths
            readers += uses.map { $0.path.split(separator: ".").map(String.init) }
        case .addon: readers.append(["pack", PackSettings.installPriority])
        case .cni, .csi: break
        }
        readers += [PersistentPaths.valuePath, ["pack", "spectrocloud.com/display-name"]]
        if !source.charts.isEmpty || !source.manifests.isEmpty {
            readers += PackSettings.objectKeys.map { ["pack", $0] }
        }
        if !source.charts.isEmpty { readers.append(["pack", "generation"]) }
        for chart in source.charts {
            let path = [chart.section.rawValue, chart.name]
            let keys = (chart.valueKeys + ["global"]).map { path + $0.split(separator: ".").map(String.init) }
            readers += chart.valueKeys.isEmpty ? [path] : keys
            let names = ["pack", "releaseNameOverride"]
            readers.append(source.values[path: names]?.stringValue == nil ? names + [chart.name] : names)
        }
    }

    var warnings: [Finding] {
        let paths = unread(in: source.values, at: [])
        let more = paths.count > Self.limit ? ["nothing reads \(paths.count - Self.limit) more values"] : []
        return (paths.prefix(Self.limit).map(message) + more).map { source.warning(.unreadValue, $0) } + unchecked
    }

    /// The warnings for charts that get values, although their pack does not record which they read.
    private var unchecked: [Finding] {
        source.charts.filter(\.valueKeys.isEmpty).compactMap { chart in
            let path = [chart.section.rawValue, chart.name]
            guard source.values[path: path] != source.defaults[path: path] else { return nil }
            let message =
                "the names below \(path.joined(separator: ".")) are not checked, because the pack does not list the "
                + "chart's values: push the chart again"
            return source.warning(.uncheckedSchema, message)
        }
    }

    private static func isMistyped(_ name: String, for known: String) -> Bool {
        // Pairs such as `ipv4` and `ipv6`, or `minSize` and `maxSize`, are alike on purpose.
        let stems = [name, known].map { $0.replacing("min", with: "max").map { $0.isNumber ? "0" : $0 } }
        if stems[0] == stems[1] { return false }
        // Short names are all alike, unless they have the same letters.
        let letters = [name, known].map { $0.lowercased().filter { $0 != "-" && $0 != "_" }.sorted() }
        return letters[0] == letters[1] || name.count > 5 && name.isNear(known)
    }

    /// - Parameter isRead: Whether a template takes all of `tree`. Then only a name that is nearly a known one counts.
    private func unread(in tree: JSONValue, at parent: [String], isRead: Bool = false) -> [[String]] {
        (tree.objectValue ?? [:]).flatMap { name, value -> [[String]] in
            let path = parent + [name]
            if value == source.defaults[path: path] || value == [:] { return [] }
            guard readers.contains(where: { $0.starts(with: path) }) else {
                let known = readers.filter { $0.count > parent.count && $0.starts(with: parent) }.map {
                    $0[parent.count]
                }
                return !isRead || Set(known).contains { Self.isMistyped(name, for: $0) } ? [path] : []
            }
            let isReadWhole = isRead || readers.contains(path)
            // Such as `agent: IMAGE` for `agent: {uri: IMAGE}`. Other sections may take a text in place of a map.
            if path[0] == "options", !isReadWhole, value.objectValue == nil, !value.isNull { return [path] }
            return unread(in: value, at: path, isRead: isReadWhole)
        }
    }

    private func message(for path: [String]) -> String {
        if path == ["charts"], source.charts.isEmpty {
            return "nothing reads the values below charts, so they have no effect: the layer has no chart"
        }
        if path.count == 1, [.os, .k8s].contains(source.layer.type), let key = UnsupportedKey.inDocument(path[0]) {
            return "the value \(path[0]) has no effect: \(key.reason)"
        }
        let (parent, name) = (Array(path.dropLast()), path.last ?? "")
        let text = { (path: [String]) in ValuePath(path.map { .field($0) }).description }
        if let field = readers.first(where: { $0.starts(with: path) }) {
            return "the value \(text(path)) has no effect, because it must be a map; set \(text(field)) instead"
        }
        let below = readers.filter { $0.count >= path.count && $0.starts(with: parent) }
        let nearest = Set(below.map { $0[parent.count] }).sorted()
            .map { ($0, name.lowercased().editDistance(to: $0.lowercased())) }
            .min { $0.1 < $1.1 }.map { parent + [$0.0] }
        // A common mistake is to write a chart's value at the top, as in Helm.
        let moved = parent.isEmpty ? readers.first { $0.count >= 3 && $0[2] == name }.map { Array($0.prefix(3)) } : nil
        let hint = (moved ?? nearest).map { "; the nearest valid name is \(text($0))" } ?? ""
        return "nothing reads the value \(text(path)), so it has no effect\(hint)"
    }
}
