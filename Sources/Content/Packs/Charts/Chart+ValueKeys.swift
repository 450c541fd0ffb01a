import CorbelAPI

extension Chart {
    /// The top-level values that the chart may read, sorted; empty if it may read any.
    var valueKeys: [String] {
        guard let defaults = Self.document(files["values.yaml"] ?? []) else { return [] }
        var keys = Set(["global"] + subchartKeys)
        keys.formUnion(defaults.objectValue?.keys ?? [])
        if let schema = files["values.schema.json"].flatMap({ try? JSONValue(parsing: $0) }) {
            keys.formUnion(schema["properties"]?.objectValue?.keys ?? [])
        }
        // Values may be templates too, and the templates of a library chart read the values of the chart that uses it.
        for (path, content) in files where path == "values.yaml" || "/\(path)".contains("/templates/") {
            let mentioned = Self.mentionedKeys(in: content)
            if mentioned.contains(""), path.hasPrefix("templates/") { return [] }
            keys.formUnion(mentioned)
        }
        return keys.subtracting([""]).sorted()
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

    /// Returns each KEY of `.Values.KEY` and `.Values "KEY"`, and an empty key for any other use of `.Values`.
    private static func mentionedKeys(in template: [UInt8]) -> Set<String> {
        var keys: Set<String> = []
        var rest = template[...]
        while let dot = rest.firstIndex(of: UInt8(ascii: ".")) {
            rest = rest[(dot + 1)...]
            guard rest.starts(with: "Values".utf8) else { continue }
            let following = String(repairing: rest.dropFirst("Values".count).prefix(256))
            let match = following.prefixMatch(of: #/\)?\.(\w+)| +"([^"]+)"/#)?.output
            let key = String(match?.1 ?? match?.2 ?? "")
            keys.insert(key == "AsMap" ? "" : key)
        }
        return keys
    }
}
