public import CorbelAPI

/// The versions that may run together, by https://kubernetes.io/releases/version-skew-policy/, and the upgrades that
/// kubeadm supports. Versions have no leading `v`.
public enum VersionSkew {
    /// The number of minor versions that kubelet may be behind the API server.
    public static let maximumKubeletSkew = 3

    /// Checks that kubelet is not newer than the API server, and at most three minor versions older.
    public static func check(kubelet: String, apiServer: String) -> [FieldError] {
        let field = "kubeletVersion"
        guard let server = SemanticVersion(apiServer) else { return [notAVersion("apiServerVersion", apiServer)] }
        guard let node = SemanticVersion(kubelet) else { return [notAVersion(field, kubelet)] }
        if node.major != server.major || node.minor > server.minor {
            return [.invalid(field, .string(kubelet), "must not be newer than the API server's \(apiServer)")]
        }
        if server.minor - node.minor > maximumKubeletSkew {
            return [
                .invalid(
                    field, .string(kubelet),
                    "must be at most \(maximumKubeletSkew) minor versions behind the API server's \(apiServer)"
                )
            ]
        }
        return []
    }

    /// Checks that the API servers of a cluster are at most one minor version apart.
    public static func check(apiServers: [String]) -> [FieldError] {
        let field = "apiServerVersions"
        var versions: [SemanticVersion] = []
        for (index, text) in apiServers.enumerated() {
            guard let version = SemanticVersion(text) else { return [notAVersion("\(field)[\(index)]", text)] }
            versions.append(version)
        }
        guard let oldest = versions.min(), let newest = versions.max() else { return [] }
        if oldest.major == newest.major, newest.minor - oldest.minor <= 1 { return [] }
        return [.invalid(field, JSONValue(apiServers), "must be at most one minor version apart")]
    }

    /// Checks an upgrade by kubeadm, which goes up one minor version at a time, to any patch, and back only to an
    /// earlier patch of the same minor version.
    public static func check(upgradeFrom current: String, to target: String) -> [FieldError] {
        let field = "kubernetesVersion"
        guard let from = SemanticVersion(current) else { return [notAVersion("\(field) (current)", current)] }
        guard let to = SemanticVersion(target) else { return [notAVersion(field, target)] }
        if (to.major, to.minor) < (from.major, from.minor) {
            return [
                .invalid(
                    field, .string(target),
                    "must not be an earlier minor version than the running \(current); use a later patch instead")
            ]
        }
        if to.major != from.major || to.minor - from.minor > 1 {
            return [.invalid(field, .string(target), "must be at most one minor version above the running \(current)")]
        }
        return []
    }

    private static func notAVersion(_ field: String, _ value: String) -> FieldError {
        .invalid(field, .string(value), "must be a version such as 1.33.6, without a leading v")
    }
}
