import CloudConfig
import CorbelAPI

/// The name that a new host gives itself, which never changes.
enum NewHost {
    /// Returns the configured name, or else the prefix and the first usable one of the machine's IDs.
    ///
    /// - Parameter ids: The contents of the files in `corbel.idPaths`.
    static func name(
        _ registration: HostUserData.Registration, ids: [String], serialNumber: String, mac: String
    )
        -> String
    {
        if let name = registration.name { return name }
        let prefix = (registration.prefix ?? "host") + "-"
        let serial = serialNumber.lowercased().filter { !$0.isNewline }
        // A serial number with other characters is a placeholder, such as `Default string`.
        let candidates = ids.map(label) + (label(serial) == serial ? [serial] : [])
        let id = candidates.first(where: isUnique) ?? label(mac)
        return prefix + id.suffix(63 - prefix.count)
    }

    /// Returns the characters of a text that a name may contain.
    private static func label(_ text: String) -> String {
        text.lowercased().filter { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") }
            .split(separator: "-").joined(separator: "-")
    }

    /// Whether an ID is more than what manufacturers store on all machines, such as `none`, `0` or `123456789`.
    private static func isUnique(_ id: String) -> Bool {
        id.contains { $0.isNumber && $0 != "0" } && !"0123456789012345".contains(id)
    }
}
