import CorbelAPI

/// The requirements that depend on a machine. ``HostSoftware`` checks those that depend on its images.
extension Preflight {
    /// From this minor version, kubelet refuses cgroup v1 by default.
    private static let firstMinorWithoutCgroupV1 = 35

    /// Checks all layers on the hosts that join, and the layers that change on the others.
    static func unmetRequirements(
        of target: ClusterRevision, _ plan: UpdatePlan, on hosts: [EdgeHost], joining: Set<String>
    ) -> [Finding] {
        let (members, layers) = (Set(plan.hosts.map { $0.name }), target.layers)
        let changed = Set(plan.diff.changedLayers.map { $0.name })
        let own = hosts.filter { members.contains($0.name) }
        let isDue = own.count == members.count && !own.isEmpty && !(changed.isEmpty && joining.isEmpty)
        return (isDue ? lackOfCapacity(on: own, for: layers) : [])
            + own.flatMap { host -> [Finding] in
                let checked = layers.filter { joining.contains(host.name) || changed.contains($0.name) }
                let cgroups = checked.contains { $0.type == .k8s } ? oldCgroups(of: host, for: target) : nil
                return [lackOfMemory(on: host, for: checked), cgroups].compactMap(\.self)
            }
    }

    /// Compares what the packs need together with what the hosts have together.
    private static func lackOfCapacity(on hosts: [EdgeHost], for layers: [RevisionLayer]) -> [Finding] {
        let resources: [(unit: String, need: (PackResources) -> Int, capacity: (HostInventory) -> Int?)] = [
            ("millicores", { $0.millicores }, { $0.processors.map { min($0, 1 << 20) * 1000 } }),
            ("MiB of memory", { $0.memoryMiB }, { $0.memoryBytes.map { Int($0 >> 20) } }),
        ]
        return resources.compactMap { unit, need, capacity -> Finding? in
            let needs = layers.map { (layer: $0.name, amount: $0.resources.map(need) ?? 0) }
            let capacities = hosts.compactMap { capacity($0.inventory) }
            let (needed, present) = (needs.reduce(0) { $0 + $1.amount }, capacities.reduce(0, +))
            guard capacities.count == hosts.count, needed > present, let most = needs.max(by: { $0.amount < $1.amount })
            else { return nil }
            return Finding(
                .risks, .hostRequirementUnmet,
                message: "the packs need at least \(needed) \(unit), but all hosts together have \(present)",
                remedy: "add a host, or remove a layer; \(most.layer) needs the most (\(most.amount))")
        }
    }

    private static func lackOfMemory(on host: EdgeHost, for layers: [RevisionLayer]) -> Finding? {
        let needs = layers.map { (layer: $0.name, bytes: HostRequirements(values: $0.values).memoryBytes ?? 0) }
        // A host reports less than is installed, because the firmware and the kernel keep some.
        guard let most = needs.max(by: { $0.bytes < $1.bytes }), let memory = host.inventory.memoryBytes,
            (0..<most.bytes / 10 * 9).contains(memory)
        else { return nil }
        return Finding(
            .risks, .hostRequirementUnmet, host: host.name,
            message: "\(host.name) has \(memory >> 20) MiB of memory, but the layer \(most.layer) needs "
                + "\(most.bytes >> 20) MiB",
            remedy: "use a host with more memory, or lower pack.hostRequirements.memory in the layer's values")
    }

    /// Only warns, since a new OS image or kubelet's configuration may resolve it.
    private static func oldCgroups(of host: EdgeHost, for target: ClusterRevision) -> Finding? {
        guard host.inventory.cgroupVersion == 1, let version = SemanticVersion(target.kubernetesVersion),
            version.minor >= firstMinorWithoutCgroupV1
        else { return nil }
        return Finding(
            .warns, .hostRequirementUnmet, host: host.name,
            message: "\(host.name) uses cgroup v1, which Kubernetes \(version.series) refuses by default",
            remedy: "first boot the host with the kernel argument systemd.unified_cgroup_hierarchy=1")
    }
}
