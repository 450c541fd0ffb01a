public import CorbelAPI

/// The software that a revision puts on the hosts of one architecture, according to the inventories of its images.
public struct HostSoftware: Sendable {
    let revision: ClusterRevision
    let osImage: String
    let os: ImageInventory?
    let kubernetes: ImageInventory?
    /// The agent of the agent image, if the revision has one.
    let agentOfImage: AgentRelease?
    /// The hosts of that architecture.
    let hosts: [EdgeHost]

    /// - Parameters:
    ///   - inventories: Those of the images that the hub has, by their references. A missing image has a finding of
    ///     its own, and gets none here.
    ///   - hosts: The cluster's hosts. Only agent mode needs them.
    public init(
        of revision: ClusterRevision, on architecture: Architecture, inventories: [String: ImageInventory],
        hosts: [EdgeHost] = []
    ) {
        let images = revision.imageFiles(for: architecture)
        self.revision = revision
        self.hosts = hosts.filter { $0.inventory.architecture == architecture }
        osImage = images.system ?? revision.osImage
        os = revision.isAgentMode ? ImageInventory() : inventories[osImage]
        // Without a Kubernetes image, the OS image contains Kubernetes.
        kubernetes = inventories[images.kubernetes ?? osImage]
        agentOfImage = images.agent.flatMap { inventories[$0]?.agent }
    }

    /// Returns the problems that a change to this software introduces. One that the cluster has already must not hold
    /// up unrelated changes.
    ///
    /// - Parameter running: The software that the cluster runs; `nil` for a new cluster.
    public func findings(after running: HostSoftware?) -> [Finding] {
        guard let running else { return ownFindings }
        let known = Set(running.ownFindings)
        return ownFindings.filter { !known.contains($0) } + containerdFindings(after: running)
            + etcdFindings(after: running) + agentFindings(after: running)
    }

    private var ownFindings: [Finding] {
        revision.layers.flatMap(requirementFindings) + containerdFindings + etcdFindings + agentFindings
    }

    var kubernetesVersion: SemanticVersion? { SemanticVersion(revision.kubernetesVersion) }

    /// The OS image in a message.
    var osTitle: String { "the OS image \(osImage.prefix { $0 != "@" })" }

    private func requirementFindings(of layer: RevisionLayer) -> [Finding] {
        guard let os else { return [] }
        let needs = needs(of: HostRequirements(values: layer.values), in: os)
        let missing = needs.filter { $0.isMet == false }.map { $0.name }.joined(separator: ", ")
        let unknown = needs.filter { $0.isMet == nil }.map { $0.name }.joined(separator: ", ")
        var findings: [Finding] = []
        if !missing.isEmpty {
            findings.append(
                Finding(
                    .blocks, .hostRequirementUnmet,
                    message: "\(osTitle) lacks what the layer \(layer.name) needs: \(missing)",
                    remedy: "add the packages to the OS image (docs/how-to/build-an-os-image.md)"))
        }
        if !unknown.isEmpty {
            let cause = revision.isAgentMode ? "hosts in agent mode do not report" : "\(osTitle) does not record"
            findings.append(
                Finding(
                    .warns, .hostRequirementUnmet,
                    message: "the layer \(layer.name) needs what \(cause): \(unknown)",
                    remedy: "check that every host has these"))
        }
        return findings
    }

    /// Returns each requirement, and whether it is met; `nil` if the inventory cannot tell.
    private func needs(of required: HostRequirements, in os: ImageInventory) -> [(name: String, isMet: Bool?)] {
        var needs: [(name: String, isMet: Bool?)] = []
        let programs = os.programs.map { $0 + (kubernetes?.programs ?? []) }
        for name in required.programs { needs.append(("program \(name)", programs?.contains(name))) }
        let modules = os.kernelModules
        for name in required.kernelModules {
            needs.append(("kernel module \(name)", modules?.contains(ImageInventory.moduleName(name))))
        }
        if required.needsKernelHeaders { needs.append(("kernel headers", os.hasKernelHeaders)) }
        return needs
    }
}

extension SemanticVersion {
    /// Whether this version is of the series that directly follows that of `earlier`.
    func isOneMinor(after earlier: SemanticVersion) -> Bool { major == earlier.major && minor - 1 == earlier.minor }
}
