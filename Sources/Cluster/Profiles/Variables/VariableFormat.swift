public import CorbelAPI

extension ProfileVariable.Format {
    /// Returns the value in the format's type, or `nil` if it does not fit. Numbers and booleans may be given as text.
    func normalized(_ value: JSONValue) -> JSONValue? {
        switch self {
        case .number:
            if value.doubleValue != nil { return value }
            guard let text = value.stringValue, let parsed = try? JSONValue(parsing: text) else { return nil }
            return parsed.doubleValue == nil ? Optional.none : parsed
        case .boolean:
            switch value {
            case .bool: return value
            case "true": return true
            case "false": return false
            default: return nil
            }
        default:
            guard let text = value.stringValue, accepts(text) else { return nil }
            return value
        }
    }

    private func accepts(_ text: String) -> Bool {
        switch self {
        case .string, .number, .boolean: true
        case .ipv4: IPAddress(text)?.bytes.count == 4
        case .ipv4cidr: IPAddressRange(text)?.isIPv6 == false
        case .ipv6: IPAddress(text)?.bytes.count == 16
        case .version: SemanticVersion(text) != nil
        case .base64: Base64.decode(text) != nil
        }
    }

    /// The allowed values, as the end of a sentence.
    public var requirement: String {
        switch self {
        case .string: "a string"
        case .number: "a number, such as 3 or 0.5"
        case .boolean: "true or false"
        case .ipv4: "an IPv4 address, such as 10.0.0.1"
        case .ipv4cidr: "an IPv4 network, such as 10.0.0.0/16"
        case .ipv6: "an IPv6 address, such as fd00::1"
        case .version: "a semantic version, such as 1.2.3"
        case .base64: "base64 with padding, such as aGVsbG8="
        }
    }
}

extension ProfileVariable {
    static let lengthLimit = 4096
    static let multilineLengthLimit = 65_536

    /// Returns the value that a user means by a text, in the variable's type, or an error that says what is allowed.
    public func value(of text: String) -> Result<JSONValue, VariableError> {
        var patternSteps = Pattern.stepLimit
        return checked(.string(text), patternSteps: &patternSteps)
    }

    /// Returns the value as macros interpolate it, or an error that says what is allowed.
    ///
    /// - Parameter patternSteps: The remaining budget of steps for matching regexes.
    func checked(_ value: JSONValue, patternSteps: inout Int) -> Result<JSONValue, VariableError> {
        guard let normalized = self.format.normalized(value) else {
            return .failure(VariableError("must be \(self.format.requirement)"))
        }
        let text = normalized.interpolated
        let limit = self.inputType == .multiline ? Self.multilineLengthLimit : Self.lengthLimit
        guard text.utf8.count <= limit else { return .failure(VariableError("must be at most \(limit) bytes long")) }
        if MacroText.containsMacro(text) {
            return .failure(VariableError("must not contain a macro: variables cannot be nested"))
        }
        if self.inputType != .multiline, text.contains(where: \.isNewline) {
            return .failure(VariableError("must be a single line, because its inputType is \(self.inputType.rawValue)"))
        }
        if self.inputType == .dropdown, !options.contains(text) {
            return .failure(VariableError("must be one of \(options.joined(separator: ", "))"))
        }
        guard let regex = self.regex, !regex.isEmpty else { return .success(normalized) }
        // An invalid regex matches nothing; it is reported with the profile.
        let isMatch: Bool? = (try? Pattern(regex)).map { $0.matches(text, steps: &patternSteps) } ?? false
        switch isMatch {
        case true?: return .success(normalized)
        case false?: return .failure(VariableError("must match \(regex)"))
        case nil:
            return .failure(
                VariableError("takes too long to match against \(regex): use a simpler regex or a shorter value"))
        }
    }
}

/// A problem with a variable's value.
public struct VariableError: Error {
    /// What is allowed, such as `must be true or false`. It never repeats the value.
    public var message: String
    init(_ message: String) { self.message = message }
}

extension JSONValue {
    /// The value as it appears within a text.
    var interpolated: String { stringValue ?? encodedText }
}
