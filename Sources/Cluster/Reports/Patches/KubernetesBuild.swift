public import CorbelAPI
import Revisions

/// A Kubernetes image that `corbel profile upgrade` needs.
public struct KubernetesBuild: Sendable, Hashable {
    /// The version of its pack, with a build number if it is not the first of this Kubernetes.
    public var version: String
    /// `nil` for the default of this release.
    public var containerd: String?
    /// `nil` for the default of this release.
    public var runc: String?
    /// Whether the project has the pack already.
    public var exists: Bool

    /// Chooses the image that follows a pack: an existing one if it has the newest programs, or else a new build.
    ///
    /// - Parameters:
    ///   - kubernetes: The version of Kubernetes to build.
    ///   - inventories: Those of the project's Kubernetes images, by the versions of their packs.
    ///   - isPatch: Whether containerd and runc keep their series, unless Kubernetes needs a later one.
    public init(
        of kubernetes: SemanticVersion, after current: String, inventories: [String: ImageInventory],
        releases: ReleaseIndex, isPatch: Bool
    ) {
        func next(_ name: String, after version: String?) -> String? {
            // The result becomes part of a URL.
            guard let known = SemanticVersion(version ?? "")?.withBuildNumber(1).description else { return nil }
            return releases.newest(name, after: known, isPatch: isPatch) ?? known
        }
        let least = KubernetesRelease.all.first { $0.minor == kubernetes.minor }?.containerd.first
        let isTooOld = Self.isOlder(inventories[current]?.containerd, than: least)
        let containerd = next("containerd", after: isTooOld ? least : inventories[current]?.containerd)
        let runc = next("runc", after: inventories[current]?.runc)
        let builds = inventories.keys.compactMap { SemanticVersion($0) }.filter { $0.withBuildNumber(1) == kubernetes }
        let newest = builds.max { $0.isOlder(than: $1) }
        let found = newest.flatMap { inventories[$0.description] }
        let isOutdated =
            found?.hasUnknownRunc == true || Self.isOlder(found?.containerd, than: containerd)
            || Self.isOlder(found?.runc, than: runc)
        self.containerd = containerd
        self.runc = runc
        exists = found != nil && !isOutdated
        version = kubernetes.withBuildNumber((newest?.buildNumber ?? 0) + (exists ? 0 : 1)).description
    }

    private static func isOlder(_ version: String?, than other: String?) -> Bool {
        guard let version = SemanticVersion(version ?? ""), let other = SemanticVersion(other ?? "") else {
            return false
        }
        return version < other
    }
}
