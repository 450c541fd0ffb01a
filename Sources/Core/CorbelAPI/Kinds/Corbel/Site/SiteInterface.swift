/// A network interface of a host: an element of `interfaces` in ``SiteProperties``, which is the short form of a
/// ``SiteNetwork``.
public struct SiteInterface: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>(
            "name", "The name of an Ethernet port, such as enp1s0, or the name to give a VLAN or a bond.", .required)
        public let addresses = Field<[String]>(
            "addresses", "Static addresses with their prefix lengths, such as 192.0.2.11/24.", .count(0...8))
        public let dhcp = Field<Bool?>(
            "dhcp", "Whether to use DHCP. By default, only an interface without static addresses does.")
        public let gateway = Field<String?>("gateway", "The IP address of the default gateway.")
        public let nameservers = Field<[String]>(
            "nameservers", "The IP addresses of DNS servers on this interface.", .count(0...3))
        public let mtu = Field<Int?>("mtu", "The largest packet in bytes.", .range(576...9216))
        public let vlan = Field<VLAN?>("vlan", "Makes the interface a VLAN (IEEE 802.1Q).")
        public let bond = Field<Bond?>("bond", "Makes the interface a bond of several ports.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public var usesDHCP: Bool { self.dhcp ?? self.addresses.isEmpty }

    /// The interface as a device of netplan.
    var link: NetworkLink {
        var device = NetworkDevice()
        (device.addresses, device.mtu, device.dhcp4, device.dhcp6) = (self.addresses, self.mtu, usesDHCP, usesDHCP)
        device.nameservers.addresses = self.nameservers
        if self.gateway?.contains(":") == true {
            device.gateway6 = self.gateway
        } else {
            device.gateway4 = self.gateway
        }
        (device.vlanID, device.link) = (self.vlan?.id, self.vlan?.link)
        if let bond = self.bond {
            (device.ports, device.parameters) = (bond.ports, ["mode": .string(bond.mode.rawValue)])
        }
        return NetworkLink(
            id: self.name, kind: self.bond != nil ? .bond : self.vlan != nil ? .vlan : .ethernet, device: device)
    }

    public struct VLAN: NestedObject {
        public final class Fields: Sendable {
            public let id = Field<Int>("id", "The VLAN ID.", .required, .range(1...4094))
            public let link = Field<String>("link", "The port or bond that carries the VLAN.", .required)
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    public struct Bond: NestedObject {
        public final class Fields: Sendable {
            public let mode = Field<BondMode>("mode", "How the ports share the traffic.", default: .activeBackup)
            public let ports = Field<[String]>("ports", "The names of the ports.", .required, .set, .count(1...8))
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The modes of Linux's bonding driver.
    public enum BondMode: String, CaseIterable, FieldValue {
        case activeBackup = "active-backup"
        case lacp = "802.3ad"
        case roundRobin = "balance-rr"
        case xor = "balance-xor"
        case transmitBalancing = "balance-tlb"
        case adaptiveBalancing = "balance-alb"
    }
}
