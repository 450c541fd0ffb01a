import CorbelAPI

/// Converts the `schema.yaml` of a Palette pack to a JSON schema.
///
/// The file maps the path of a value to a rule such as `{{ required | format "${number:[1-9]}" | hints "…" }}`.
/// Palette checks the text of a value, so quoted numbers and booleans are valid too. Source: "Pack Constraints" in
/// Palette's documentation.
struct PaletteSchema {
    private static let number = #"-?[0-9]+(\.[0-9]+)?"#
    /// What the formats without an argument match.
    private static let patterns = [
        "string": ".*", "input": ".*", "password": ".*", "number": number, "boolean": "true|false",
        "ipv4": #"[0-9]{1,3}(\.[0-9]{1,3}){3}"#, "version": #"v?[0-9]+\.[0-9]+(\.[0-9]+)?([-+].+)?"#,
    ]

    private(set) var json: JSONValue = [:]
    private(set) var warnings: [String] = []

    /// - Parameter defaults: The pack's values, which read-only values must keep.
    init(_ rules: JSONObject, defaults: JSONValue) {
        for (path, entry) in rules {
            let keys = path.split(separator: ".").map { String($0) }
            let text = entry["schema"]?.stringValue ?? ""
            let rule = text.replacing(/hints .*/.dotMatchesNewlines(), with: "")
            let format = rule.firstMatch(of: /format "(.*)"/).map { String($0.output.1) }
            let isRequired = rule.contains("required")
            guard var schema = Self.schema(of: format ?? "${string}", isRequired: isRequired), !text.isEmpty else {
                warnings.append("schema.yaml: the rule for \(path) is not supported, and is left out")
                continue
            }
            if rule.contains("readonly") { schema["const"] = defaults[path: keys] }
            schema["description"] = text.firstMatch(of: /hints "([^"]*)"/).map { .string(String($0.output.1)) }
            insert(schema, at: keys, isRequired: isRequired)
        }
        let passwords = rules.filter { $0.value["schema"]?.stringValue?.contains("${password") == true }.map(\.key)
        guard !passwords.isEmpty else { return }
        warnings.append(
            "schema.yaml: passwords are not masked; set them from sensitive variables: "
                + passwords.joined(separator: ", "))
    }

    /// A value is only required if its parent exists, because a preset may remove that.
    private mutating func insert(_ schema: JSONValue, at keys: [String], isRequired: Bool) {
        let path = keys.flatMap { (key: String) -> [String] in
            let name = key.replacing(/\$?\[\]$/, with: "")
            return (name.isEmpty ? [] : ["properties", name]) + (name == key ? [] : ["items"])
        }
        guard let name = path.last else { return }
        for (keyword, value) in schema.objectValue ?? [:] { json[path: path + [keyword]] = value }
        guard isRequired, name != "items" else { return }
        let list = Array(path.dropLast(2)) + ["required"]
        json[path: list] = JSONValue((json[path: list]?.stringList ?? []) + [name])
    }

    /// Returns `nil` for an unknown format. A value that is not required may be empty.
    private static func schema(of format: String, isRequired: Bool) -> JSONValue? {
        let empty: [JSONValue] = isRequired ? [] : [""]
        if format == "${boolean}" { return ["enum": .array([true, false, "true", "false"] + empty)] }
        if let list = format.wholeMatch(of: /\$\{list:\[([^\]]*)\]\}/) {
            let choices = list.output.1.split(separator: ",").map { $0.split(separator: " ").joined(separator: " ") }
            let typed = choices.compactMap { try? JSONValue(parsing: $0) }
            return ["enum": .array(choices.map { JSONValue.string($0) } + typed + empty)]
        }
        guard let pattern = pattern(of: format) else { return nil }
        if pattern == "(.*)" { return isRequired ? ["pattern": "."] : [:] }
        var schema: JSONValue = ["pattern": .string(isRequired ? "^\(pattern)$" : "^(\(pattern))?$")]
        if let range = format.wholeMatch(of: /\$\{number:\[(\d+)-(\d+)\]\}/) {
            schema["minimum"] = Int(range.output.1).map { JSONValue($0) }
            schema["maximum"] = Int(range.output.2).map { JSONValue($0) }
        }
        return schema
    }

    /// Returns a regular expression for a format, which may combine several, as `${ipv4} - ${ipv4}` does.
    private static func pattern(of format: String) -> String? {
        var (pattern, rest) = ("", format[...])
        while let first = rest.first {
            if let match = rest.prefixMatch(of: #/\$\{(\w+)(?::/(.*?)/|:\[\d+-\d+\])?\}/#) {
                guard let known = patterns[String(match.output.1)] else { return nil }
                pattern += "(\(match.output.2.map { String($0) } ?? known))"
                rest = rest[match.range.upperBound...]
            } else {
                guard !rest.hasPrefix("${") else { return nil }
                pattern += #"\.+*?()|[]{}^$"#.contains(first) ? "\\\(first)" : String(first)
                rest = rest.dropFirst()
            }
        }
        return pattern
    }
}
