public import CorbelAPI

/// What the upstream projects publish about a minor version of Kubernetes.
public struct KubernetesRelease: Sendable, Hashable {
    /// The minor version of Kubernetes 1.
    public let minor: Int
    /// The last day of its support, as `2027-02-28` (https://kubernetes.io/releases/).
    public let endOfLife: String
    /// The first version of each series that containerd recommends for it (https://containerd.io/releases/), oldest
    /// first. Empty if no recommendation is recorded.
    public let containerd: [String]

    /// For a series of etcd, the version that all members must run before the first is upgraded to it.
    public static let etcdPrerequisites = ["3.6": "3.5.32", "3.7": "3.6.11"]

    /// All known releases, oldest first.
    public static let all: [Self] = [
        Self(minor: 26, endOfLife: "2024-02-28", containerd: ["1.6.15", "1.7.0"]),
        Self(minor: 27, endOfLife: "2024-06-28", containerd: ["1.6.15", "1.7.0"]),
        Self(minor: 28, endOfLife: "2024-10-28", containerd: ["1.6.15", "1.7.0"]),
        Self(minor: 29, endOfLife: "2025-02-28", containerd: ["1.6.27", "1.7.11"]),
        Self(minor: 30, endOfLife: "2025-07-15", containerd: ["1.6.28", "1.7.13", "2.0.0", "2.1.0"]),
        Self(minor: 31, endOfLife: "2025-11-11", containerd: ["1.6.34", "1.7.20", "2.0.0", "2.1.0"]),
        Self(minor: 32, endOfLife: "2026-02-28", containerd: ["1.6.36", "1.7.24", "2.0.1", "2.1.0"]),
        Self(minor: 33, endOfLife: "2026-06-28", containerd: ["1.6.36", "1.7.24", "2.0.4", "2.1.0"]),
        Self(minor: 34, endOfLife: "2026-10-27", containerd: ["1.6.39", "1.7.28", "2.0.6", "2.1.3"]),
        Self(minor: 35, endOfLife: "2027-02-28", containerd: ["1.7.28", "2.1.5", "2.2.0"]),
        Self(minor: 36, endOfLife: "2027-06-28", containerd: ["2.2.0", "2.3.0"]),
        Self(minor: 37, endOfLife: "2027-10-28", containerd: []),
        Self(minor: 38, endOfLife: "2028-02-28", containerd: []),
    ]
}

/// Whether a version of Kubernetes still gets fixes at some time.
public struct EndOfLife: Sendable, Hashable {
    /// The last day of support, as `2027-02-28`.
    public let date: String
    /// Whether that day is over, in UTC.
    public let hasPassed: Bool
    private let series: String

    /// Returns `nil` for a version whose date is not known.
    public init?(ofKubernetes text: String?, now: Timestamp) {
        guard let version = SemanticVersion(text ?? "", allowingV: true), version.major == 1,
            let release = KubernetesRelease.all.first(where: { $0.minor == version.minor })
        else { return nil }
        date = release.endOfLife
        hasPassed = String(now.rfc3339.prefix(date.count)) > date
        series = version.series
    }

    /// The sentence in a plan.
    public var sentence: String {
        hasPassed
            ? "Kubernetes \(series) reached its end of life on \(date), and gets no more security fixes."
            : "Kubernetes \(series) gets fixes until its end of life on \(date)."
    }
}
