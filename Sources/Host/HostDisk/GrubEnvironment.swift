import CorbelAPI
public import HostStateMachine

/// One copy of the boot variables in the format of GRUB's `load_env` and `save_env`: lines of `name=value` between a
/// signature and padding of `#`.
///
///     # GRUB Environment Block
///     sequence=18             the copy with the higher number is current
///     committed=A             the slot that is known to be good
///     first=B                 the slot that is tried first
///     a=successful            `successful`, `failed` or nothing
///     a_tries=9
///     b=
///     b_tries=3               one digit; GRUB decrements it before it starts the slot
///     check=18/A/B/successful/
///
/// `grub.cfg` reads the variables and counts the tries. GRUB cannot compute a checksum, but it can
/// compare: `check` repeats every value that GRUB never writes.
public struct GrubEnvironment: Sendable, Hashable {
    /// The size of a copy in bytes. All variables are in the first 512 of them, which a disk writes atomically. The
    /// padding keeps the next file out of this file's sectors and pages.
    public static let size = 4096
    /// The highest number of tries: GRUB counts in single digits.
    private static let maximumTries = 9
    private static let signature = "# GRUB Environment Block"

    public var variables: BootVariables

    public init(_ variables: BootVariables) { self.variables = variables }

    /// Parses a copy. Returns `nil` for any bytes that are not a complete copy.
    public init?(_ bytes: [UInt8]) {
        guard bytes.count == Self.size else { return nil }
        let lines = bytes.split(separator: UInt8(ascii: "\n")).map { String(repairing: $0) }
        guard lines.first == Self.signature else { return nil }
        var fields: [String: String] = [:]
        for line in lines.dropFirst() {
            let parts = line.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            if parts.count == 2 { fields[String(parts[0])] = String(parts[1]) }
        }
        guard let sequence = fields["sequence"].flatMap({ UInt64($0) }),
            let committed = fields["committed"].flatMap(Slot.init), let first = fields["first"].flatMap(Slot.init),
            let a = Self.flags(fields["a"], tries: fields["a_tries"]),
            let b = Self.flags(fields["b"], tries: fields["b_tries"])
        else { return nil }
        variables = BootVariables(committed: committed)
        variables.sequence = sequence
        variables.first = first
        variables.a = a
        variables.b = b
        guard fields["check"] == check else { return nil }
    }

    public var bytes: [UInt8] {
        Self.block([
            "sequence=\(variables.sequence)", "committed=\(variables.committed.rawValue)",
            "first=\(variables.first.rawValue)", "a=\(Self.state(variables.a))", "a_tries=\(Self.tries(variables.a))",
            "b=\(Self.state(variables.b))", "b_tries=\(Self.tries(variables.b))", "check=\(check)",
        ])
    }

    /// Returns an environment block with these lines of `name=value`.
    public static func block(_ lines: [String]) -> [UInt8] {
        let text = Array((([signature] + lines).joined(separator: "\n") + "\n").utf8)
        return text + repeatElement(UInt8(ascii: "#"), count: size - text.count)
    }

    private var check: String {
        [
            "\(variables.sequence)", variables.committed.rawValue, variables.first.rawValue, Self.state(variables.a),
            Self.state(variables.b),
        ].joined(separator: "/")
    }

    private static func state(_ flags: BootVariables.SlotFlags) -> String {
        [flags.isSuccessful ? "successful" : nil, flags.isFailed ? "failed" : nil].compactMap { $0 }
            .joined(separator: ",")
    }

    private static func tries(_ flags: BootVariables.SlotFlags) -> Int { min(flags.triesLeft, maximumTries) }

    private static func flags(_ state: String?, tries: String?) -> BootVariables.SlotFlags? {
        guard let state, let tries = tries.flatMap({ Int($0) }), (0...maximumTries).contains(tries) else { return nil }
        let words = state.split(separator: ",")
        let flags = BootVariables.SlotFlags(
            triesLeft: tries, isSuccessful: words.contains("successful"), isFailed: words.contains("failed"))
        return Self.state(flags) == state ? flags : nil
    }
}
