import APIMachinery
public import CorbelAPI

/// Whether the hub hears from a cluster's site.
public enum SiteContact: Sendable, Hashable {
    /// The hub itself runs the cluster.
    case none
    case reachable
    /// The hub hears from the site, but not from the named hosts, and the last report does not account for all of
    /// them. If most of the control plane is lost, nobody at the site can report it.
    case doubtful(silent: [String])
    /// No host of the site is reachable. The last one became unreachable at the given time, if known.
    case silent(since: Timestamp?)

    /// The number of hosts that a sentence names.
    private static let limit = 3

    /// - Parameter hosts: The EdgeHosts of the cluster's namespace.
    public init(_ cluster: EdgeCluster, hosts: [EdgeHost]) {
        guard cluster.isAtSite else {
            self = .none
            return
        }
        // A standby spare says nothing about the site.
        let members = cluster.json["status", "members"]?.stringList ?? []
        let own = hosts.filter { $0.consumerCluster == cluster.name && members.contains($0.name) }
        let reasons = (cluster.json["status", "health", "reasons"]?.arrayValue ?? []).map { $0["reason"]?.stringValue }
        guard reasons.contains("SiteUnreachable") else {
            let silent = own.filter { $0.condition("Reachable")?.status == .isFalse }.map(\.name)
            let reported = (cluster.json["status", "hosts"]?.intValue ?? 0) - cluster.readyHosts
            self = silent.count > max(reported, 0) ? .doubtful(silent: silent.sorted()) : .reachable
            return
        }
        let silences = own.compactMap { $0.condition("Reachable") }.filter { $0.status != .isTrue }
        self = .silent(since: silences.compactMap(\.lastTransitionTime).max())
    }

    /// Whether no host of the site is reachable, so that only its last report is known.
    public var isSilent: Bool { if case .silent = self { true } else { false } }

    /// Returns a sentence with how long the site has been silent, or `nil` if it is not silent.
    public func silence(now: Timestamp) -> String? {
        guard case .silent(let since) = self else { return nil }
        guard let since else { return "The site is unreachable" }
        return "The site has been unreachable for \(HumanDuration.text(max(now - since, .zero)))"
    }

    /// Why the last report of a site that is not silent may be out of date; `nil` if nothing suggests so.
    public var doubt: String? {
        guard case .doubtful(let silent) = self else { return nil }
        let rest = silent.count - Self.limit
        let names = silent.prefix(Self.limit).joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
        return "the hub does not hear from \(names): fewer hosts are left than the site last reported as ready"
    }

    /// Returns the wait for the hosts that are not heard from, or `nil` if there is nothing to explain.
    func wait(for cluster: EdgeCluster) -> WaitReason? {
        let target = "\(cluster.name) -n \(cluster.namespace)"
        switch self {
        case .none, .reachable: return nil
        case .doubtful:
            return WaitReason(
                reason: "HostUnreachable", message: doubt ?? "", on: "", since: nil,
                unblockedBy: "these hosts are back; run `corbel connect \(target) -- kubectl get nodes` to see whether "
                    + "the cluster's API answers: without it, the site reports nothing new")
        case .silent(let since):
            // The hub's only finding, which names the hosts.
            let finding = cluster.json["status", "health", "reasons"]?.arrayValue?.first
            return WaitReason(
                reason: "SiteUnreachable", message: finding?["message"]?.stringValue ?? "no host has been heard from",
                on: "", since: since,
                unblockedBy: "the site's power and its link are back; or, if the site is permanently lost, it is given "
                    + "up with `corbel reclaim \(target)`")
        }
    }
}
