public import CorbelAPI

extension ClusterRevision {
    /// The state of a host that runs the revision. Pools may differ, so call `forPool` first.
    public var hostState: HostState {
        var state = HostState(
            revision: name, osVersion: self.osVersion, osImage: self.osImage,
            osDigest: ImageDigest.of(reference: self.osImage) ?? "",
            kubernetesVersion: self.kubernetesVersion, kubernetesImage: self.kubernetesImage)
        state.arm64OSImage = self.arm64OSImage
        state.arm64KubernetesImage = self.arm64KubernetesImage
        state.agentImage = self.agentImage
        state.arm64AgentImage = self.arm64AgentImage
        return state
    }
}
