/// The keys of netplan 1.1 that Corbel refuses, for each place in a document.
enum UnsupportedNetplan {
    static let network = reasons([
        "mobile modems": "modems", "tunnels": "tunnels", "VRFs": "vrfs", "Open vSwitch": "openvswitch",
        "dummy and veth devices": "dummy-devices virtual-ethernets", "NetworkManager": "nm-devices",
    ])

    static let device = reasons([
        "routing tables": "routing-policy", "Open vSwitch": "openvswitch", "NetworkManager": "networkmanager",
        "activation options": "activation-mode optional-addresses",
        "IPv6 options": "ipv6-address-generation ipv6-address-token ipv6-mtu ipv6-privacy ra-overrides",
        "options of bridge ports": "hairpin port-mac-learning neigh-suppress",
    ])

    static let port = reasons([
        "802.1X": "auth", "InfiniBand": "infiniband-mode", "Wake-on-LAN": "wakeonlan wakeonwlan", "LLDP": "emit-lldp",
        "SR-IOV": "link virtual-function-count embedded-switch-mode delay-virtual-functions-rebind",
        "offloads": "receive-checksum-offload transmit-checksum-offload tcp-segmentation-offload "
            + "tcp6-segmentation-offload generic-segmentation-offload generic-receive-offload large-receive-offload",
    ]).merging(device) { $1 }

    static let route = reasons([
        "routing tables": "table", "route types": "type",
        "packet sizes and windows of routes": "mtu congestion-window advertised-receive-window advertised-mss",
    ])

    static let bond = reasons([
        "ARP monitoring": "arp-interval arp-ip-targets arp-validate arp-all-targets",
        "further options of bonds": "all-members-active all-slaves-active packets-per-member packets-per-slave "
            + "resend-igmp learn-packet-interval",
    ])

    static let bridge = reasons(["options of bridge ports": "path-cost port-priority"])

    static func reason(_ feature: String) -> String { "Corbel does not support this feature of netplan (\(feature))" }

    /// - Parameter features: The keys of each feature, separated by spaces.
    private static func reasons(_ features: KeyValuePairs<String, String>) -> [String: String] {
        Dictionary(features.flatMap { name, keys in keys.split(separator: " ").map { (String($0), reason(name)) } }) {
            $1
        }
    }
}
