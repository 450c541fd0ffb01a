public import CorbelAPI

extension ClusterRevision {
    /// The state of a host that runs the revision.
    public var hostState: HostState {
        HostState(
            revision: name, osVersion: osVersion, osImage: osImage, osDigest: ImageDigest.of(reference: osImage) ?? "",
            kubernetesVersion: kubernetesVersion)
    }
}
