/// A host's network in the schema of netplan (https://netplan.readthedocs.io/en/stable/netplan-yaml/): `network` in
/// ``SiteProperties``. See `docs/decisions/site-properties.md`.
public struct SiteNetwork: NestedObject {
    public final class Fields: Sendable {
        private let version = FieldSchema("version", schema: .integer("The version of netplan's schema.", 2...2))
        private let renderer = FieldSchema(
            "renderer", schema: .string("The program that configures the network.", oneOf: ["networkd"]))
        private let wifis = FieldSchema(
            "wifis", schema: .anyObject("Must be empty, as Ubuntu's installer writes it."), .needs(.netplanKeys))
        public let ethernets = Field<[String: NetworkDevice]>(
            "ethernets", "Physical ports, by their names, or by any IDs if they have a `match`.",
            NetworkLink.Kind.ethernet.schema)
        public let bonds = Field<[String: NetworkDevice]>(
            "bonds", "Bonds of several ports, by their names.", NetworkLink.Kind.bond.schema)
        public let vlans = Field<[String: NetworkDevice]>(
            "vlans", "VLANs (IEEE 802.1Q), by their names.", NetworkLink.Kind.vlan.schema)
        public let bridges = Field<[String: NetworkDevice]>(
            "bridges", "Bridges, such as those for virtual machines, by their names.", NetworkLink.Kind.bridge.schema)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// All devices, in the order of their kinds and then of their IDs.
    public var links: [NetworkLink] {
        NetworkLink.Kind.allCases.flatMap { kind in
            let devices = json[kind.rawValue]?.objectValue ?? [:]
            return devices.map { NetworkLink(id: $0.key, kind: kind, device: NetworkDevice(json: $0.value)) }
                .sorted { $0.id < $1.id }
        }
    }
}

/// A device of a ``SiteNetwork``, with its ID and its kind.
public struct NetworkLink: Sendable, Hashable {
    /// The raw value is the key in ``SiteNetwork``.
    public enum Kind: String, Sendable, CaseIterable {
        case ethernet = "ethernets"
        case bond = "bonds"
        case vlan = "vlans"
        case bridge = "bridges"

        /// The entries that `parameters` may have.
        public var parameters: [NetworkParameter] {
            switch self {
            case .bond: NetworkParameter.ofBonds
            case .bridge: NetworkParameter.ofBridges
            case .ethernet, .vlan: []
            }
        }

        /// The keys of ``NetworkDevice`` that not every kind has.
        private var ownKeys: [String] {
            switch self {
            case .ethernet: ["match", "set-name"]
            case .bond, .bridge: ["interfaces", "parameters"]
            case .vlan: ["id", "link"]
            }
        }

        /// Leaves the keys of this kind in the schema of a map of devices.
        fileprivate var schema: FieldOption {
            .each(
                FieldOption { field in
                    for key in Self.allCases.flatMap(\.ownKeys) where !ownKeys.contains(key) {
                        field.schema.properties[key] = nil
                    }
                    field.schema.unsupportedKeys =
                        self == .ethernet ? UnsupportedNetplan.port : UnsupportedNetplan.device
                    guard let description = field.schema.properties["parameters"]?.description else { return }
                    let schemas = Dictionary(parameters.flatMap(\.schemas)) { $1 }
                    field.schema.properties["parameters"] = .object(description, schemas)
                    field.schema.properties["parameters"]?.unsupportedKeys =
                        self == .bond ? UnsupportedNetplan.bond : UnsupportedNetplan.bridge
                })
        }
    }

    /// The name of the interface, unless the device has a `match`.
    public let id: String
    public let kind: Kind
    public let device: NetworkDevice
}

/// The settings of a port, a bond, a VLAN or a bridge.
public struct NetworkDevice: NestedObject {
    public final class Fields: Sendable {
        public let match = Field<Match?>("match", "Selects the port by what does not change with the kernel.")
        public let newName = Field<String?>("set-name", "The name that the matched port gets at the next boot.")
        public let ports = Field<[String]>("interfaces", "The IDs of its ports.", .count(0...16))
        public let parameters = Field<JSONValue?>("parameters", "The options of the kernel's driver.")
        public let vlanID = Field<Int?>("id", "The VLAN ID.", .range(1...4094))
        public let link = Field<String?>("link", "The ID of the device that carries the VLAN.")

        public let dhcp4 = Field<Bool>("dhcp4", "Whether to use DHCP for IPv4.")
        public let dhcp6 = Field<Bool>("dhcp6", "Whether to use DHCP for IPv6.")
        public let dhcp4Overrides = Field<DHCPOverrides>("dhcp4-overrides", "What to take from the DHCP server.")
        public let dhcp6Overrides = Field<DHCPOverrides>(
            "dhcp6-overrides", "The same for IPv6. With `dhcp4`, both must be equal.", .needs(.netplanKeys))
        public let isCritical = Field<Bool?>(
            "critical", "Whether addresses outlast systemd-networkd and their leases. They always do.",
            .needs(.netplanKeys))
        public let ignoresCarrier = Field<Bool?>(
            "ignore-carrier", "Whether to configure a port that has no link. One without DHCP always is.",
            .needs(.netplanKeys))
        private let renderer = FieldSchema(
            "renderer", schema: .string("The program that configures the device.", oneOf: ["networkd"]),
            .needs(.netplanKeys))
        public let acceptsAdvertisements = Field<Bool?>(
            "accept-ra",
            "Whether to accept router advertisements. By default, a device with an IPv6 link-local address does.")
        public let dhcpIdentifier = Field<DHCPIdentifier?>(
            "dhcp-identifier", "By what a DHCP server knows the host. Unlike in netplan, the default is mac.")
        public let linkLocal = Field<[Family]?>(
            "link-local", "The families with a link-local address. By default IPv6, if the device has any address.",
            .count(0...2))
        public let addresses = Field<[String]>(
            "addresses", "Static addresses with their prefix lengths, such as 192.0.2.11/24.", .count(0...8))
        public let routes = Field<[Route]>(
            "routes", "Static routes.", .count(0...32), .each(.refusing(UnsupportedNetplan.route)))
        public let gateway4 = Field<String?>("gateway4", "The older way to write a default route for IPv4.")
        public let gateway6 = Field<String?>("gateway6", "The older way to write a default route for IPv6.")
        public let nameservers = Field<Nameservers>("nameservers", "The DNS settings of this device.")
        public let mtu = Field<Int?>("mtu", "The largest packet in bytes.", .range(576...9216))
        public let macAddress = Field<String?>("macaddress", "The MAC address to give the device.")
        public let isOptional = Field<Bool>("optional", "Whether the host counts as online without this device.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public var usesDHCP: Bool { self.dhcp4 || self.dhcp6 }

    /// The static addresses, without their prefix lengths.
    public var ipAddresses: [IPAddress] { self.addresses.compactMap { IPAddress(String($0.prefix { $0 != "/" })) } }

    /// The default gateways of the fields `gateway4` and `gateway6`.
    public var gateways: [String] { [self.gateway4, self.gateway6].compactMap(\.self) }

    /// Whether the device has a static default route.
    public var isRouted: Bool { !gateways.isEmpty || self.routes.contains(where: \.isDefault) }

    public enum DHCPIdentifier: String, CaseIterable, FieldValue {
        case mac, duid
    }

    public enum Family: String, CaseIterable, FieldValue {
        case ipv4, ipv6
    }

    /// The scope of a route.
    public enum Scope: String, CaseIterable, FieldValue {
        case global, link, host
    }

    public struct Match: NestedObject {
        public final class Fields: Sendable {
            public let macAddress = Field<String?>("macaddress", "The port's permanent MAC address.")
            public let path = Field<String?>(
                "path", "The port's place as udev names it, such as pci-0000:3b:00.0. netplan lacks this field.")
            public let name = Field<String?>("name", "The port's name, in which `*` stands for any characters.")
            public let driver = Field<String?>("driver", "The name of the port's driver.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    public struct Route: NestedObject {
        public final class Fields: Sendable {
            public let to = Field<String>("to", "A range such as 198.51.100.0/24, or `default`.", .required)
            public let via = Field<String?>("via", "The gateway. Without one, the range is on the link.")
            public let from = Field<String?>("from", "The source address of the host's own packets.")
            public let metric = Field<Int?>("metric", "Of two routes to one range, that with the lower metric counts.")
            public let scope = Field<Scope?>(
                "scope", "How far away the range is. By default global with `via`, and else link.", .needs(.netplanKeys)
            )
            public let isOnLink = Field<Bool>("on-link", "Whether the gateway is on the link, whatever its address.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }

        /// `via`, unless it is the unspecified address, which cloud-init writes for a range on the link.
        public var gateway: String? { self.via == "0.0.0.0" || self.via == "::" ? nil : self.via }

        public var isDefault: Bool { self.to == "default" || self.to.hasSuffix("/0") }
    }

    public struct Nameservers: NestedObject {
        public final class Fields: Sendable {
            public let addresses = Field<[String]>("addresses", "The IP addresses of DNS servers.", .count(0...6))
            public let search = Field<[String]>(
                "search", "The domains in which names without a dot are looked up.", .count(0...6))
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    public struct DHCPOverrides: NestedObject {
        public final class Fields: Sendable {
            public let usesDNS = Field<Bool?>("use-dns", "Whether to use its DNS servers, besides `nameservers`.")
            public let usesRoutes = Field<Bool?>("use-routes", "Whether to use its gateway and its routes.")
            public let routeMetric = Field<Int?>("route-metric", "The metric of those routes; by default 100.")
            public let usesMTU = Field<Bool?>("use-mtu", "Whether to use its MTU.", .needs(.netplanKeys))
            public let usesNTP = Field<Bool?>("use-ntp", "Whether to use its time servers.", .needs(.netplanKeys))
            public let usesDomains = Field<JSONValue?>(
                "use-domains", "Whether to search its domain: true, false (the default) or route.",
                .format { .any($0) }, .needs(.netplanKeys))
            public let usesHostname = Field<Bool?>(
                "use-hostname", "Whether a host without a name takes one from it.", .needs(.netplanKeys))
            public let sendsHostname = Field<Bool?>(
                "send-hostname", "Whether to tell it the host's name.", .needs(.netplanKeys))
            public let hostname = Field<String?>("hostname", "The name to tell it instead.", .needs(.netplanKeys))
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }
}
