/// What a tree contains, once it is known to have all that a host needs.
struct SystemContents {
    let hasContainerd: Bool
    /// Whether the system has its own Kubernetes, and so uses no Kubernetes image.
    let hasKubernetes: Bool
    /// `nil` if no kernel is needed.
    let boot: (kernel: Kernel, generator: InitrdGenerator)?

    /// Inspects a tree without running any of its programs. Throws `invalid`, with all that it lacks.
    init(of tree: RootTree, needsKernel: Bool) async throws {
        let hasKubernetes = try await tree.has("/usr/bin/kubelet")
        let hasContainerd = try await tree.hasProgram("containerd")
        var requirements = SystemRequirement.base
        if hasContainerd || hasKubernetes { requirements += SystemRequirement.containers }
        if hasKubernetes { requirements += SystemRequirement.kubernetes }
        var unmet = try await SystemRequirement.unmet(among: requirements, in: tree)
        let kernel = try await Kernel.newest(in: tree)
        let generator = try await InitrdGenerator.find(in: tree)
        if needsKernel, kernel == nil { unmet.append(.kernel) }
        if needsKernel, generator == nil { unmet.append(.initrd) }
        guard unmet.isEmpty else { throw SystemRequirement.refusal(for: unmet) }
        self.hasKubernetes = hasKubernetes
        self.hasContainerd = hasContainerd
        if needsKernel, let kernel, let generator { boot = (kernel, generator) } else { boot = nil }
    }
}
