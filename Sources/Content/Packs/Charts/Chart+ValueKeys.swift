import CorbelAPI

extension Chart {
    /// The most paths that a pack lists for a chart, and their greatest depth.
    private static let pathLimit = (count: 4000, depth: 10)

    /// The dotted paths of the values that the chart may read, each with all below it. `.` is the path of all values.
    /// The list is empty if the chart's defaults cannot be read.
    var valueKeys: [String] {
        let found = Self.readPaths(in: unpackedFiles, depth: 0) ?? []
        let components = { (path: String) in path.split(separator: ".").filter { $0 != ValueMentions.testMark } }
        var parents: Set<[Substring]> = []
        for path in found.map(components) {
            parents.formUnion(path.indices.prefix(Self.pathLimit.depth).map { Array(path[..<$0]) })
        }
        // A template that only tests whether a mapping is there does not read what else is in it.
        let paths = found.filter { !$0.hasSuffix(ValueMentions.testMark) || !parents.contains(components($0)) }
            .map(components)
        var keys: Set<String> = []
        for depth in (1...Self.pathLimit.depth).reversed() {
            keys = Set(paths.map { $0.isEmpty ? "." : $0.prefix(depth).joined(separator: ".") })
            if keys.count <= Self.pathLimit.count { break }
        }
        return keys.sorted()
    }

    /// Returns the paths that a chart or a subchart may read; `nil` if they are unknown.
    ///
    /// - Parameter inherited: What the named templates of the charts above it mention, since it can include them.
    private static func readPaths(in files: [String: [UInt8]], inherited: Set<String> = [], depth: Int) -> Set<String>?
    {
        guard depth <= 4, let defaults = document(files["values.yaml"] ?? []) else { return nil }
        var paths = inherited.union(["global"] + paths(in: defaults, at: []) { $0 })
        if let schema = files["values.schema.json"].flatMap({ try? JSONValue(parsing: $0) }) {
            paths.formUnion(Self.paths(in: schema, at: []) { $0["properties"] })
        }
        var named = inherited
        // Values and other files may be templates too, and a library chart reads the values of the chart that uses it.
        for (path, content) in files where !path.hasSuffix(".md") {
            if path.hasPrefix("charts/"), !path.contains("/templates/") { continue }
            var mentioned = ValueMentions.paths(in: content)
            if !path.hasPrefix("templates/") { mentioned.remove(".") }
            paths.formUnion(mentioned)
            if path.hasPrefix("templates/_") { named.formUnion(mentioned) }
        }
        return paths.union(subchartPaths(in: files, inherited: named, depth: depth)).subtracting([""])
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

    /// Returns the paths of a tree's leaves. A key with a dot has no path, so that of its object stands for it.
    private static func paths(in tree: JSONValue, at path: [String], fields: (JSONValue) -> JSONValue?) -> [String] {
        guard let object = fields(tree)?.objectValue, !object.isEmpty, path.count < pathLimit.depth else {
            return [path.joined(separator: ".")]
        }
        return object.flatMap { key, value -> [String] in
            key.contains(".") ? [path.joined(separator: ".") + "."] : paths(in: value, at: path + [key], fields: fields)
        }
    }

    /// Returns the paths below the names and aliases of the subcharts, and the values that enable subcharts.
    private static func subchartPaths(in files: [String: [UInt8]], inherited: Set<String>, depth: Int) -> [String] {
        var read: [String: Set<String>?] = [:]
        for (path, content) in files where path.wholeMatch(of: #/charts/[^/]+/Chart\.yaml/#) != nil {
            guard let name = document(content)?["name"]?.stringValue else { continue }
            let prefix = path.dropLast("Chart.yaml".count)
            let own = files.filter { $0.key.hasPrefix(prefix) }.map {
                (String($0.key.dropFirst(prefix.count)), $0.value)
            }
            read[name] = .some(readPaths(in: Dictionary(own) { $1 }, inherited: inherited, depth: depth + 1))
        }
        func paths(of name: String, below key: String) -> [String] {
            guard case let known?? = read[name] else { return [key] }
            return known.map { "\(key).\($0)" }
        }
        let declared = document(files["requirements.yaml"] ?? files["Chart.yaml"])?["dependencies"]?.arrayValue ?? []
        let named = declared.flatMap { (dependency: JSONValue) -> [String] in
            let name = dependency["name"]?.stringValue ?? ""
            let conditions = (dependency["condition"]?.stringValue ?? "").split { $0 == "," || $0 == " " }
            return paths(of: name, below: dependency["alias"]?.stringValue ?? name) + conditions.map(String.init)
                + (dependency["tags"] == nil ? [] : ["tags"])
        }
        let undeclared = read.keys.filter { name in !declared.contains { $0["name"]?.stringValue == name } }
        return named + undeclared.flatMap { paths(of: $0, below: $0) }
    }
}
