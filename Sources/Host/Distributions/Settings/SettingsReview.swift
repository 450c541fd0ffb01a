public import CorbelAPI

/// The result of checking the values of a Kubernetes layer against a ``ProgramSchema``.
public struct SettingsReview: Sendable {
    /// What a program would refuse to start with. The fields are paths in the layer's values.
    public internal(set) var errors: [FieldError] = []
    /// One sentence for each setting that has no effect, or that does not fit another.
    public internal(set) var warnings: [String] = []
    /// The settings that the schema says nothing about, such as `the feature gate SidecarContainers`.
    public internal(set) var unchecked: [String] = []

    let schema: ProgramSchema
    let version: String

    init(against schema: ProgramSchema, ofKubernetes version: String) {
        self.schema = schema
        self.version = version
    }

    // MARK: Flags

    /// Checks one flag of a program, which is at `path` in the values.
    mutating func check(flag given: String, _ value: String, of program: String, at path: String) {
        let name = given.replacing("_", with: "-")
        if name == "feature-gates" { return check(featureGates: value, at: path) }
        guard let flags = name.hasPrefix("-") ? [:] : schema.flags[program] else {
            let plugins = name.hasSuffix("-admission-plugins") ? " with \(value)" : ""
            return unchecked.append("the flag \(name) of \(program)\(plugins)")
        }
        guard let type = flags[name] else {
            let advice = name.hasPrefix("-") ? "; leave out the dashes" : Self.advice(for: name, among: flags.keys)
            return errors.append(.invalid(path, .string(given), "\(program) \(version) has no such flag\(advice)"))
        }
        if let expected = Self.expectation(ofType: type, unmetBy: value) {
            return errors.append(.invalid(path, .string(value), "the flag \(name) of \(program) must be \(expected)"))
        }
        let items = type == "strings" ? value.split(separator: ",").map(String.init) : [value]
        for item in items { check(choice: item, ofFlag: name, of: program, at: path) }
    }

    /// Checks a value that has to be among those which the help of a flag lists.
    mutating func check(choice: String, ofFlag flag: String, of program: String, at path: String) {
        guard !choice.isEmpty, let allowed = schema.choices[program]?[flag], !allowed.contains(choice) else { return }
        let advice =
            allowed.count > 8
            ? Self.advice(for: choice, among: allowed) : "; it has \(allowed.joined(separator: ", "))"
        errors.append(.invalid(path, .string(choice), "\(program) \(version) has no such value for \(flag)\(advice)"))
    }

    /// Returns what a flag of this type of pflag expects; `nil` if the value is such.
    private static func expectation(ofType type: String, unmetBy value: String) -> String? {
        switch type {
        case "bool": boolean(value) == nil ? "true or false" : nil
        case "int", "int64", "uint", "uint64": Int64(value) == nil ? "a whole number" : nil
        case "int32", "Level": Int32(value) == nil ? "a whole number of 32 bits" : nil
        case "float", "float32": Double(value) == nil ? "a number" : nil
        case "duration": isDuration(value) ? nil : "a duration with a unit, such as 30s or 1h30m"
        case "ip": IPAddress(value) == nil && !value.isEmpty ? "an IP address" : nil
        case "portRange": isPortRange(value) ? nil : "a range of ports, such as 30000-32767"
        default: nil
        }
    }

    /// Source: `strconv.ParseBool` of Go.
    static func boolean(_ text: some StringProtocol) -> Bool? {
        if ["1", "t", "T", "true", "TRUE", "True"].contains(text) { return true }
        return ["0", "f", "F", "false", "FALSE", "False"].contains(text) ? false : nil
    }

    private static func isDuration(_ text: String) -> Bool {
        text.wholeMatch(of: /[-+]?(?:0|(?:(?:\d+\.?\d*|\.\d+)(?:ns|us|µs|ms|s|m|h))+)/) != nil
    }

    private static func isPortRange(_ text: String) -> Bool {
        guard let match = text.wholeMatch(of: /(\d{1,5})(?:([-+])(\d{1,5}))?/), let low = Int(match.output.1) else {
            return text.isEmpty
        }
        let second = match.output.3.flatMap { Int($0) } ?? low
        let high = match.output.2 == "+" ? low + second : second
        return low <= high && high <= 65_535
    }

    static func advice(for name: String, among known: some Sequence<String>) -> String {
        let nearest = known.sorted().min { name.editDistance(to: $0) < name.editDistance(to: $1) }
        return nearest.flatMap { name.lowercased().isNear($0.lowercased()) ? "; did you mean \($0)?" : nil } ?? ""
    }

    // MARK: Feature gates

    private mutating func check(featureGates list: String, at path: String) {
        for entry in list.split(separator: ",") {
            let parts = entry.filter { !$0.isWhitespace }.trimmingPrefix("kube:").split(separator: "=")
            guard parts.count == 2, let isOn = Self.boolean(parts[1]) else {
                errors.append(.invalid(path, .string(String(entry)), "a feature gate must be NAME=true or NAME=false"))
                continue
            }
            check(featureGate: String(parts[0]), isOn, at: path)
        }
    }

    mutating func check(featureGate name: String, _ isOn: Bool, at path: String) {
        guard let lock = schema.featureGates[name] else {
            guard schema.hasAllFeatureGates else { return unchecked.append("the feature gate \(name)") }
            let advice = Self.advice(for: name, among: schema.featureGates.keys)
            return errors.append(
                .invalid(path, .string(name), "Kubernetes \(version) has no such feature gate\(advice)"))
        }
        guard let locked = lock.boolValue, locked != isOn else { return }
        errors.append(.invalid(path, .string(name), "Kubernetes \(version) locks this feature gate to \(locked)"))
    }

    // MARK: Documents

    /// Checks a value against a type of ``ProgramSchema/documents``. The programs ignore a field that they do not know.
    mutating func check(_ value: JSONValue, against type: JSONValue, at path: String) {
        if value.isNull { return }
        if let fields = type.objectValue {
            guard let given = value.objectValue else { return reject(value, at: path, "an object") }
            for (name, member) in given {
                if let type = fields[name] ?? fields["*"] {
                    check(member, against: type, at: "\(path).\(name)")
                } else {
                    let advice = Self.advice(for: name, among: fields.keys)
                    warnings.append("\(path).\(name) has no effect: Kubernetes \(version) has no such field\(advice)")
                }
            }
        } else if let element = type.arrayValue?.first {
            guard let given = value.arrayValue else { return reject(value, at: path, "a list") }
            for (index, member) in given.enumerated() { check(member, against: element, at: "\(path)[\(index)]") }
        } else if let expected = Self.expectation(ofScalar: type.stringValue ?? "any", unmetBy: value) {
            reject(value, at: path, expected)
        }
    }

    private static func expectation(ofScalar type: String, unmetBy value: JSONValue) -> String? {
        switch type {
        case "bool": value.boolValue == nil ? "true or false, without quotes" : nil
        case "string": value.stringValue == nil ? "a string; put it in quotes" : nil
        case "float": value.doubleValue == nil ? "a number, without quotes" : nil
        case "int32": value.intValue.flatMap { Int32(exactly: $0) } == nil ? "a whole number, without quotes" : nil
        case "int64": value.intValue == nil ? "a whole number, without quotes" : nil
        case "uint32": value.intValue.flatMap { UInt32(exactly: $0) } == nil ? "a whole number from 0" : nil
        case "duration": isDuration(value.stringValue ?? "") ? nil : "a duration with a unit, such as 30s or 1h30m"
        default: nil
        }
    }

    mutating func reject(_ value: JSONValue, at path: String, _ expected: String) {
        errors.append(.invalid(path, value, "must be \(expected)"))
    }
}
