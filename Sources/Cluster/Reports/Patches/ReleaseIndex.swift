public import CorbelAPI
import Revisions

/// The known releases of components: of Kubernetes, containerd, runc and Linux distributions, and of packs by name.
public struct ReleaseIndex: Sendable {
    /// The component of every Kubernetes pack.
    public static let kubernetes = "kubernetes"

    private var versions: [String: [(text: String, version: SemanticVersion)]] = [:]
    private var series: [String: [ScanReport.Series]]

    /// - Parameter upstream: As in `ScanReport.releases`.
    public init(_ upstream: [ScanReport.Series]) {
        series = Dictionary(grouping: upstream) { $0.component }
        for (component, all) in series { add(all.compactMap { $0.latest }, of: component) }
    }

    /// Adds versions, such as those in the catalogue of a PackRegistry. Pre-releases are left out.
    public mutating func add(_ texts: [String], of component: String) {
        for text in texts {
            guard let version = SemanticVersion(text, allowingV: true), version.prerelease.isEmpty else { continue }
            versions[component, default: []].append((text, version))
        }
    }

    /// Whether the index has any release of a component. If not, nothing is known about newer ones.
    public func knows(_ component: String) -> Bool { versions[component] != nil }

    /// Returns the newest release, if it is newer than `current`.
    ///
    /// - Parameter isPatch: Whether it has to be of the same series.
    public func newest(_ component: String, after current: String, isPatch: Bool) -> String? {
        guard let from = SemanticVersion(current, allowingV: true) else { return nil }
        return versions[component]?.filter { from.isOlder(than: $0.version) }
            .filter { !isPatch || $0.version.series == from.series }.max { $0.version.isOlder(than: $1.version) }?.text
    }

    /// Returns the newest release of a series such as `1.33`.
    public func latest(_ component: String, in series: String) -> String? {
        versions[component]?.filter { $0.version.series == series }.max { $0.version < $1.version }?.text
    }

    /// Returns the last day of a series' support, as `2027-06-28`; `nil` if it is not known.
    public func endOfLife(_ component: String, series name: String) -> String? {
        if let date = series[component]?.first(where: { $0.series == name })?.endOfLife { return date }
        guard component == Self.kubernetes else { return nil }
        return KubernetesRelease.all.first { "1.\($0.minor)" == name }?.endOfLife
    }

    /// Returns the newest series of a Linux distribution, if it is newer than this one.
    func newestSeries(_ component: String, after name: String) -> String? {
        let numbers = { (text: String) in text.split(separator: ".").compactMap { Int($0) } }
        let precedes = { (left: String, right: String) in numbers(left).lexicographicallyPrecedes(numbers(right)) }
        return series[component]?.map { $0.series }.filter { precedes(name, $0) }.max(by: precedes)
    }
}

extension ImageInventory {
    /// Whether this is a Kubernetes image of Corbel 0.1.0, which does not record the version of its runc.
    var hasUnknownRunc: Bool { self.runc == nil && self.packageType == nil && self.programs?.contains("runc") == true }

    /// The Linux distribution and its release, such as `debian` and `13`.
    public var release: (name: String, version: String)? {
        guard let text = self.distribution, let dash = text.lastIndex(of: "-") else { return nil }
        return (String(text[..<dash]), String(text[dash...].dropFirst()))
    }
}
