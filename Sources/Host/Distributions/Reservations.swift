import CorbelAPI

/// The CPU, memory and disk space that workloads leave to a host (`docs/decisions/reservations.md`).
public enum Reservations {
    /// The ID of the group that may use the reserved blocks of the data partition. The script `start-system` has the
    /// same number.
    public static let diskGroup = 64_990

    /// `system` is for the OS and the agent, and `kube` for kubelet and containerd.
    private static let amounts = [
        "system": ["cpu": "100m", "memory": "256Mi"], "kube": ["cpu": "100m", "memory": "256Mi"],
    ]
    /// kubelet's own defaults. K3s and RKE2 replace them with thresholds that leave out memory and inodes.
    private static let evictionThresholds =
        "imagefs.available<15%,memory.available<100Mi,nodefs.available<10%,nodefs.inodesFree<5%"

    /// Returns a KubeletConfiguration with each reservation that it lacks.
    static func added(to configuration: JSONValue) -> JSONValue {
        // kubelet does not start unless `reservedMemory` adds up to exactly the reservations.
        guard configuration["reservedMemory"] == nil else { return configuration }
        var defaults: JSONValue = [:]
        for (user, amount) in amounts { defaults["\(user)Reserved"] = JSONValue(amount) }
        return defaults.overlaid(with: configuration)
    }

    /// Returns kubelet's default flags, without leading dashes.
    ///
    /// - Parameter given: The names of the layer's flags. A default would override a configuration file among them.
    static func flags(beside given: [String]) -> [String: String] {
        guard Set(given).isDisjoint(with: ["config", "config-dir", "reserved-memory"]) else { return [:] }
        var flags = ["eviction-hard": evictionThresholds]
        for (user, amount) in amounts {
            flags["\(user)-reserved"] = amount.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: ",")
        }
        return flags
    }
}
