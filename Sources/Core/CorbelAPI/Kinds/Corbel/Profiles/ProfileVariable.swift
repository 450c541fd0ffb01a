/// A variable of a profile, for which clusters provide a value.
public struct ProfileVariable: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>(
            "name", "The variable's name, which macros refer to: `{{ .corbel.var.name }}`.", .required, .length(1...63),
            .pattern("^[A-Za-z_][A-Za-z0-9_-]*$", "letters, digits, '_' and '-', starting with a letter or '_'"))
        public let displayName = Field<String?>("displayName", "A name for people who read the profile.")
        public let summary = Field<String?>("description", "What the variable is for.")
        public let format = Field<Format>("format", "The format of the values.", default: .string)
        public let declaredDefault = Field<JSONValue?>("default", "The value for clusters that do not set one.")
        public let isRequired = Field<Bool>("required", "Whether every cluster must have a value.", default: false)
        public let isImmutable = Field<Bool>(
            "immutable", "Whether a cluster can never change its value.", default: false)
        public let isSensitive = Field<Bool>(
            "sensitive", "Whether the value comes from a Secret and is never shown.", default: false)
        public let isHidden = Field<Bool>(
            "hidden", "Whether the console's forms leave the variable out.", default: false)
        public let regex = Field<String?>(
            "regex", "A regular expression in RE2 syntax that must match some part of the text.", .length(0...512))
        public let inputType = Field<InputType>(
            "inputType", "Whether a value is one line, several lines, or one of `options`.", default: .text)
        public let choices = Field<[Choice]>(
            "options", "The choices that a dropdown offers.", .keyed(by: "value"), .count(0...128))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public enum Format: String, CaseIterable, FieldValue {
        case string, number, boolean, ipv4, ipv4cidr, ipv6, version, base64
    }

    public enum InputType: String, CaseIterable, FieldValue {
        case text, dropdown, multiline
    }

    /// An entry of a dropdown.
    public struct Choice: NestedObject {
        public final class Fields: Sendable {
            public let value = Field<String>("value", "The value.", .required)
            public let label = Field<String?>("label", "The text that is displayed.")
            public let summary = Field<String?>("description", "What the choice means.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The value for clusters that do not set one. A default of null counts as none.
    public var defaultValue: JSONValue? { self.declaredDefault == JSONValue.null ? nil : self.declaredDefault }

    /// Whether a cluster has to provide a value.
    public var needsValue: Bool { self.isRequired && (self.isSensitive || defaultValue == nil) }

    /// The values that a dropdown offers.
    public var options: [String] { self.choices.map { $0.value } }
}

extension JSONValue {
    /// The value of a variable as a user would type it.
    public var variableText: String { isNull ? "" : stringValue ?? encodedText }
}
