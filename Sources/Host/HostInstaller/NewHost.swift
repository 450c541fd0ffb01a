import CloudConfig
import CorbelAPI

/// The name and the address that a new host gives itself. Neither ever changes.
enum NewHost {
    /// An IPv4 address of the machine, and the MAC address of its interface.
    struct Address: Sendable, Hashable {
        var ip: String
        var mac: String
        /// Whether the interface has the default route.
        var isRouted: Bool
    }

    /// Returns the address on the interface of the default route, or else any; `nil` if the machine has none.
    ///
    /// - Parameters:
    ///   - interfaces: The output of `ip -json address show up`.
    ///   - routes: The output of `ip -json -4 route show default`.
    static func address(interfaces: JSONValue, routes: JSONValue) -> Address? {
        let route = routes.arrayValue?.first
        let addresses = (interfaces.arrayValue ?? []).flatMap { interface -> [Address] in
            let (mac, isRouted) = (interface["address"]?.stringValue ?? "", interface["ifname"] == route?["dev"])
            return (interface["addr_info"]?.arrayValue ?? [])
                .filter { $0["family"] == "inet" && $0["scope"] == "global" }
                .compactMap { $0["local"]?.stringValue }.map { Address(ip: $0, mac: mac, isRouted: isRouted) }
        }
        return addresses.first { $0.ip == route?["prefsrc"]?.stringValue } ?? addresses.first(where: \.isRouted)
            ?? addresses.first
    }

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
