import CorbelAPI

extension HostState {
    /// Whether an in-place upgrade from `other` to this state must check the installed version first. A distribution
    /// rejects a version that is newer than its programs, but not an older one.
    func needsVersionCheck(after other: HostState) -> Bool {
        guard let own = SemanticVersion(self.kubernetesVersion), let others = SemanticVersion(other.kubernetesVersion)
        else {
            return false
        }
        return own < others
    }
}
