import CorbelAPI

extension VirtualMachine {
    /// What a network interface is connected to.
    public enum Network: Sendable, Hashable {
        /// The pod network, through NAT.
        case pod
        /// A NetworkAttachmentDefinition of Multus, as `NAMESPACE/NAME`. The guest is a peer in that network.
        case attachment(String)
    }

    public struct Interface: Sendable, Hashable {
        public let name: String
        public let network: Network
        public let macAddress: String?
    }

    /// The most interfaces that the console handles.
    public static let interfaceLimit = 32

    /// The interfaces that the object lists.
    public var interfaces: [Interface] {
        template[list: "networks"].map { network in
            let attachment = network["multus", "networkName"]?.stringValue.map {
                $0.contains("/") ? $0 : "\(namespace)/\($0)"
            }
            let device = domain[list: "devices", "interfaces"].first { $0.name == network.name }
            return Interface(
                name: network.name, network: attachment.map { .attachment($0) } ?? .pod,
                macAddress: device?["macAddress"]?.stringValue)
        }
    }

    /// Adds an interface, which is of the kind of the first disk.
    ///
    /// - Parameter macAddress: Without one, the guest would get another at each start, and lose its DHCP lease.
    public mutating func addInterface(to network: Network, macAddress: String) {
        if interfaces.isEmpty, network != .pod, domain["devices", "autoattachPodInterface"] != false {
            // KubeVirt adds this interface only to a machine that lists none.
            template["networks"] = [["name": "default", "pod": [:]]]
            domain["devices", "interfaces"] = [["name": "default", "bridge": [:]]]
        }
        let name = template[list: "networks"].unusedName("nic")
        let model: JSONValue = devices == .virtio ? "virtio" : "e1000e"
        template[list: "networks"].append(["name": .string(name)])
        domain[list: "devices", "interfaces"].append([
            "name": .string(name), "model": model, "macAddress": .string(macAddress),
        ])
        bind(name, to: network)
    }

    /// Connects an interface to another network, and keeps its address. `nil` removes the interface.
    public mutating func connect(_ interface: Interface, to network: Network?) {
        guard network != interface.network else { return }
        if let network { return bind(interface.name, to: network) }
        template[list: "networks"].removeAll { $0.name == interface.name }
        domain[list: "devices", "interfaces"].removeAll { $0.name == interface.name }
        if interfaces.isEmpty { domain["devices", "autoattachPodInterface"] = false }
    }

    private mutating func bind(_ name: String, to network: Network) {
        var source: JSONValue = ["name": .string(name)]
        switch network {
        case .pod: source["pod"] = [:]
        case .attachment(let attachment): source["multus"] = ["networkName": .string(attachment)]
        }
        template[list: "networks"] = template[list: "networks"].map { $0.name == name ? source : $0 }
        domain[list: "devices", "interfaces"] = domain[list: "devices", "interfaces"].map { device in
            guard device.name == name else { return device }
            var device = device
            for binding in ["masquerade", "bridge", "sriov", "binding", "ports"] { device[binding] = nil }
            // A machine that is bridged to the pod network could not migrate.
            device[network == .pod ? "masquerade" : "bridge"] = [:]
            return device
        }
    }

    /// Returns a locally administered unicast address that ends with five random bytes.
    public static func macAddress(random bytes: [UInt8]) -> String {
        ([2] + bytes.prefix(5)).map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined(separator: ":")
    }
}
