import CorbelAPI

extension Chart {
    /// The most paths that a pack lists for a chart, and their greatest depth.
    private static let pathLimit = (count: 4000, depth: 5)

    /// The dotted paths of the values that the chart may read, each with all below it; empty if it may read any.
    var valueKeys: [String] {
        guard let defaults = Self.document(files["values.yaml"] ?? []) else { return [] }
        var paths = Set(["global"] + subchartKeys + Self.paths(in: defaults, at: []) { $0 })
        if let schema = files["values.schema.json"].flatMap({ try? JSONValue(parsing: $0) }) {
            paths.formUnion(Self.paths(in: schema, at: []) { $0["properties"] })
        }
        // Values may be templates too, and the templates of a library chart read the values of the chart that uses it.
        for (path, content) in templates {
            let mentioned = Self.mentionedKeys(in: content)
            if mentioned.contains(""), path.hasPrefix("templates/") { return [] }
            paths.formUnion(mentioned)
        }
        if paths.contains(".") { return [] }
        let depth = paths.count > Self.pathLimit.count ? 1 : Self.pathLimit.depth
        return Set(paths.map { $0.split(separator: ".").prefix(depth).joined(separator: ".") }).subtracting([""])
            .sorted()
    }

    /// What the chart may read about its cluster. A packaged subchart is not inspected, and may read anything.
    var inputs: [PackChart.Input] {
        let hasPackages = files.keys.contains { $0.hasSuffix(".tgz") }
        func mentions(_ words: String...) -> Bool {
            words.contains { word in templates.values.contains { $0.firstRange(of: word.utf8) != nil } }
        }
        let isRead: [(PackChart.Input, Bool)] = [
            (.lookup, hasPackages || mentions("lookup ")),
            (.isUpgrade, hasPackages || mentions(".IsUpgrade", ".IsInstall")),
            (.revision, mentions("Release.Revision")),
        ]
        return isRead.filter(\.1).map(\.0)
    }

    private var templates: [String: [UInt8]] {
        files.filter { $0.key == "values.yaml" || "/\($0.key)".contains("/templates/") }
    }

    /// Returns the paths of a tree's leaves. An object that has a key with a dot is a leaf, and as the root it is `.`.
    private static func paths(in tree: JSONValue, at path: [String], fields: (JSONValue) -> JSONValue?) -> [String] {
        guard let object = fields(tree)?.objectValue, !object.isEmpty, path.count < pathLimit.depth else {
            return [path.joined(separator: ".")]
        }
        if object.keys.contains(where: { $0.contains(".") }) {
            return [path.isEmpty ? "." : path.joined(separator: ".")]
        }
        return object.flatMap { paths(in: $0.value, at: path + [$0.key], fields: fields) }
    }

    /// The names and aliases of the subcharts, and the values that enable them.
    private var subchartKeys: [String] {
        let declared = (Self.document(files["requirements.yaml"]) ?? metadata)["dependencies"]?.arrayValue ?? []
        let named = declared.flatMap { (dependency: JSONValue) -> [String] in
            let paths = (dependency["condition"]?.stringValue ?? "").split { $0 == "," || $0 == " " }
            let names = ["name", "alias"].compactMap { dependency[$0]?.stringValue }
            let conditions = paths.map { path in String(path.prefix { $0 != "." }) }
            return names + conditions + (dependency["tags"] == nil ? [] : ["tags"])
        }
        let vendored = files.filter { $0.key.hasPrefix("charts/") && $0.key.hasSuffix("/Chart.yaml") }
        return named + vendored.values.compactMap { Self.document($0)?["name"]?.stringValue }
    }

    /// Returns each PATH of `.Values.PATH` and `.Values "PATH"`, and an empty key for any other use of `.Values`.
    private static func mentionedKeys(in template: [UInt8]) -> Set<String> {
        var keys: Set<String> = []
        var rest = template[...]
        while let dot = rest.firstIndex(of: UInt8(ascii: ".")) {
            rest = rest[(dot + 1)...]
            guard rest.starts(with: "Values".utf8) else { continue }
            let following = String(repairing: rest.dropFirst("Values".count).prefix(256))
            let match = following.prefixMatch(of: #/\)?\.(\w+(?:\.\w+)*)| +"([^"]+)"/#)?.output
            let key = String(match?.1 ?? match?.2 ?? "")
            keys.insert(key.hasPrefix("AsMap") ? "" : key)
        }
        return keys
    }
}
