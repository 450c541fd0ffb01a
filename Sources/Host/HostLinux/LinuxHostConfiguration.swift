public import CorbelAPI

/// The paths of the agent's devices and files on this machine: the field `host` of its configuration. Every part has
/// a default.
///
///     {"slots": {"a": "/dev/disk/by-partlabel/CORBEL_A", "b": "/dev/disk/by-partlabel/CORBEL_B"},
///      "bootVariables": "/boot/efi/corbel"}
public struct LinuxHostConfiguration: Sendable, Hashable {
    /// The partition, or preallocated file, of slot A.
    public var slotA: String
    public var slotB: String
    /// The directory of the boot loader's variables.
    public var bootVariables: String
    /// Fields that this version does not know. They do not keep the agent from starting: the file outlives updates of
    /// the system, and rollbacks to an older one.
    public var unknownFields: [FieldError]

    /// - Parameter json: The agent's whole configuration.
    /// - Throws: `invalid`, naming every invalid field.
    public init(json: JSONValue) throws {
        var problems: [FieldError] = []
        func path(_ path: String..., default standard: String) -> String {
            guard let value = json[path: path] else { return standard }
            guard let text = value.stringValue, text.hasPrefix("/"), !text.hasSuffix("/"), !text.utf8.contains(0) else {
                let field = path.joined(separator: ".")
                problems.append(.invalid(field, value, "must be an absolute path"))
                return standard
            }
            return text
        }
        slotA = path("host", "slots", "a", default: "/dev/disk/by-partlabel/CORBEL_A")
        slotB = path("host", "slots", "b", default: "/dev/disk/by-partlabel/CORBEL_B")
        bootVariables = path("host", "bootVariables", default: "/boot/efi/corbel")
        unknownFields =
            FieldError.unknownFields(in: json, at: ["host"], besides: ["slots", "bootVariables"])
            + FieldError.unknownFields(in: json, at: ["host", "slots"], besides: ["a", "b"])
        if slotA == slotB { problems.append(.invalid("host.slots.b", .string(slotB), "must differ from host.slots.a")) }
        guard problems.isEmpty else {
            throw StatusError.invalid(GroupKind("", "AgentConfiguration"), json["name"]?.stringValue ?? "", problems)
        }
    }
}
