import CorbelAPI
import Profiles
import Revisions

/// Checks of what the fleet has: clusters, and the hosts, profiles and packs that a new cluster needs.
enum FleetChecks {
    /// Reports how many clusters are checked, so that nobody mistakes one namespace for the whole fleet.
    ///
    /// - Parameter namespace: The namespace; `nil` for all.
    static func clusters(_ count: Int, in namespace: String?) -> CheckResult {
        let what = "clusters exist"
        let place = namespace.map { "in the namespace \($0)" } ?? "in all namespaces"
        guard count == 0 else { return .ok(what, "\(count) \(place)") }
        return .warning(
            what, "there are none \(place)",
            hint: namespace == nil
                ? "run `corbel apply -f FILE` to create one" : "run `corbel check -A` to check all namespaces")
    }

    static func hosts(_ hosts: [EdgeHost]) -> [CheckResult] {
        guard !hosts.isEmpty else {
            return [
                .failure(
                    "hosts have registered", "there are none",
                    hint: "run `corbel token create` to create a token for corbel-agent to register with")
            ]
        }
        let accepted = hosts.filter { !$0.isRevoked }
        let free = accepted.filter { $0.consumerCluster == nil && $0.isApproved }.count
        return [.ok("hosts have registered", "\(hosts.count), of which \(free) are approved and free")]
            + accepted.flatMap(host)
    }

    /// Returns the problems of a host; none if it is healthy.
    static func host(_ host: EdgeHost) -> [CheckResult] {
        if host.isRevoked {
            return [
                .failure(
                    "the hub accepts the host \(host.name)", "it is revoked",
                    hint: "name another host in the pool, or clear spec.revoked if you have the machine back")
            ]
        }
        var results: [CheckResult] = []
        if !host.isApproved {
            results.append(
                .warning(
                    "the host \(host.name) is approved", "it is waiting for approval",
                    hint: "compare its key, then run `corbel host approve \(host.name) -n \(host.namespace)`"))
        }
        if host.isInMaintenance {
            // It may be off on purpose.
            return results + [
                .warning(
                    "the host \(host.name) is not in maintenance", "it is, and is left alone until that ends",
                    hint: "once the machine is back, run `corbel host maintain \(host.name) --end "
                        + "-n \(host.namespace)`")
            ]
        }
        switch host.condition("Reachable")?.status {
        case .isTrue: break
        case .isFalse:
            results.append(
                .failure(
                    "the host \(host.name) is reachable",
                    host.condition("Reachable")?.message ?? "it has not been heard from",
                    hint: "check its power, its network and its corbel-agent"))
        case .unknown, nil:
            results.append(
                .warning(
                    "the host \(host.name) is reachable", "it has not been heard from yet",
                    hint: "repeat the command in a minute"))
        }
        return results
    }

    static func profiles(_ profiles: [ClusterProfile], packs: [Pack]) -> [CheckResult] {
        guard !profiles.isEmpty else {
            return [
                .failure(
                    "profiles exist", "there are none",
                    hint: "apply your own, or the samples: `corbel apply -f examples/packs -f examples/profiles`")
            ]
        }
        return profiles.map { profile in
            let what = "the profile \(profile.profileName) \(profile.version) is valid"
            let problems = ProfileResolver.validate(profile).map(\.description)
            let missing = profile.layers.compactMap(\.pack).filter { reference in
                !packs.contains { $0.packName == reference.name && $0.version == reference.version }
            }.map { "there is no pack \($0.name) \($0.version)" }
            let all = problems + missing
            guard !all.isEmpty else { return .ok(what) }
            return .failure(
                what, all.joined(separator: "; "), hint: "correct the profile, or apply the packs that it names")
        }
    }
}
