import CorbelAPI

extension HostState {
    /// Whether an upgrade in place to this state has to check the version of kubelet before the cluster is changed.
    /// kubeadm itself refuses a version newer than its own, but not an earlier one, to which kubelet would not follow.
    func needsVersionCheck(after other: HostState) -> Bool {
        guard let own = SemanticVersion(kubernetesVersion), let others = SemanticVersion(other.kubernetesVersion) else {
            return false
        }
        return own < others
    }
}
