import CorbelAPI

// The checks of single hosts.
extension Preflight {
    /// Returns the unreachable hosts that exhaust their pool's `maxUnavailable` while other hosts of the pool await the
    /// update. The site has to report an unavailable host too, because only the hub may have lost the connection.
    static func blockingHosts(_ plan: UpdatePlan, _ cluster: EdgeCluster, _ hosts: [EdgeHost]) -> Set<String> {
        let health = cluster.health?.findings ?? []
        guard health.contains(where: { $0.reason == .hostUnreachable || $0.reason == .nodeNotReady }) else { return [] }
        let unreachable = Set(hosts.filter { $0.condition(.reachable)?.status == .isFalse }.map(\.name))
        var blocking: Set<String> = []
        for (name, members) in Dictionary(grouping: plan.hosts, by: { $0.role == .controlPlane ? "" : $0.pool }) {
            let unavailable = members.map { $0.name }.filter(unreachable.contains)
            let pool = cluster.pools.first { $0.role == .worker && $0.name == name } ?? HostPool()
            let hasPendingHosts = members.contains { $0.impact.touchesHosts && !unreachable.contains($0.name) }
            if hasPendingHosts, unavailable.count >= pool.maxUnavailable { blocking.formUnion(unavailable) }
        }
        return blocking
    }

    static func notRegistered(_ host: String, _ severity: Finding.Severity) -> Finding {
        Finding(
            severity, .hostNotRegistered, host: host, message: "\(host) is not registered",
            remedy: "register it, or remove it from the pool")
    }

    /// Returns why a cluster cannot claim a host.
    static func blocker(of host: EdgeHost, joining cluster: EdgeCluster) -> Finding? {
        if let other = host.consumerCluster, other != cluster.name {
            return Finding(
                .blocks, .hostInUse, host: host.name, message: "\(host.name) belongs to the EdgeCluster \(other)",
                remedy: "name another host in the pool, or remove \(host.name) from \(other)")
        }
        if host.isRevoked {
            return Finding(
                .blocks, .hostNotApproved, host: host.name, message: "\(host.name) is revoked",
                remedy: "name another host in the pool, or clear spec.revoked of \(host.name)")
        }
        guard !host.isApproved else { return nil }
        return Finding(
            .blocks, .hostNotApproved, host: host.name, message: "\(host.name) is not approved",
            remedy: "compare its code, then run `corbel host approve \(host.name) -n \(host.namespace)`")
    }

    /// Checks the reported address of a host, and the static ones of its site properties.
    static func addressConflict(of host: EdgeHost, joining cluster: EdgeCluster, among hosts: [EdgeHost]) -> Finding? {
        let network = cluster.network ?? NetworkSpec()
        let members = Set(cluster.pools.flatMap(\.activeHosts))
        let others = hosts.filter { $0.name != host.name && members.contains($0.name) }
        for address in [host.address].compactMap(\.self) + host.staticAddresses {
            func finding(_ fact: String, _ remedy: String) -> Finding {
                Finding(
                    .blocks, .addressConflict, host: host.name,
                    message: "the address of \(host.name), \(address), \(fact)", remedy: remedy)
            }
            // The cluster's routes would take that address for a pod's or a service's.
            if let range = network.range(containing: address) {
                return finding(
                    "is within spec.network.\(range)",
                    "choose a range outside the site's network before the cluster is provisioned, or give the host "
                        + "another address")
            }
            guard host.staticAddresses.contains(address) else { continue }
            if let other = others.first(where: { $0.staticAddresses.contains(address) }) {
                return finding("is also that of \(other.name)", "correct spec.site of one of the EdgeHosts")
            }
        }
        return nil
    }

    /// Checks that `nodeAddresses` of a joining host selects one of the addresses that it has, or is going to get.
    static func missingNodeAddress(of host: EdgeHost) -> Finding? {
        let known = host.networks.flatMap(\.ipAddresses)
        guard let wanted = host.site.nodeAddresses.first, !known.isEmpty,
            !known.contains(where: { host.site.selects($0) })
        else { return nil }
        // A DHCP server may still give it one.
        return Finding(
            .risks, .addressConflict, host: host.name,
            message: "\(host.name) has no address that matches \(wanted), and cannot join without one",
            remedy: "correct spec.site.nodeAddresses of its EdgeHost, or give one of its interfaces that address")
    }

    static func unavailableFencing(of cluster: EdgeCluster, _ hosts: [EdgeHost]) -> [Finding] {
        guard cluster.fencing.isEnabled else { return [] }
        let names = cluster.pools.flatMap(\.activeHosts)
        guard names.count > 1 else {
            let message = "fencing has no effect: only another host could switch a host off"
            return [
                Finding(.warns, .fencingUnavailable, message: message, remedy: "add hosts, or disable spec.fencing")
            ]
        }
        let members = hosts.filter { names.contains($0.name) }
        return members.compactMap { host in
            let twin = members.first { $0.name != host.name && $0.bmc?.address == host.bmc?.address }
            guard let fact = host.bmc == nil ? "no spec.bmc" : twin.map({ "the spec.bmc.address of \($0.name)" })
            else { return nil }
            return Finding(
                .warns, .fencingUnavailable, host: host.name,
                message: "\(host.name) has \(fact), so a person has to confirm that it is off",
                remedy: "name its own BMC in spec.bmc of its EdgeHost")
        }
    }

    static func unreachable(_ host: EdgeHost, isBlocking: Bool) -> Finding? {
        guard let reachable = host.condition(.reachable), reachable.status != .isTrue else { return nil }
        let since = reachable.lastTransitionTime.map { " since \($0.rfc3339)" } ?? ""
        let effect = isBlocking ? "no other host of its pool can be updated" : "the update will wait for it"
        return Finding(
            isBlocking ? .blocks : .risks, .hostUnreachable, host: host.name,
            message: "\(host.name) has been unreachable\(since): \(effect)", remedy: "bring it back, or replace it")
    }

    static func maintenance(of host: EdgeHost) -> Finding? {
        guard host.isInMaintenance else { return nil }
        return Finding(
            .blocks, .hostInMaintenance, host: host.name, message: "\(host.name) is in maintenance",
            remedy: "once it is back, run `corbel host maintain \(host.name) --end -n \(host.namespace)`")
    }

    static func expiringCertificate(of host: EdgeHost, now: Timestamp) -> Finding? {
        guard let end = host.certificateExpiry, end < now + minimumCertificateLifetime else { return nil }
        return Finding(
            .risks, .certificateExpires, host: host.name,
            message: "the certificate of \(host.name) \(end < now ? "expired" : "expires") at \(end.rfc3339)",
            remedy: "check that the host can reach the hub")
    }

    static func diskTooSmall(on host: EdgeHost, for imageBytes: Int64?) -> Finding? {
        guard let imageBytes else { return nil }
        func finding(_ capacity: Int64?, of place: String, remedy: String) -> Finding? {
            guard let capacity, capacity < imageBytes else { return nil }
            return Finding(
                .blocks, .diskTooSmall, host: host.name,
                message: "the image needs \(ByteCount.text(imageBytes)), and \(place) on \(host.name) has room for "
                    + ByteCount.text(capacity), remedy: remedy)
        }
        let inventory = host.inventory
        return finding(inventory.slotBytes, of: "the slot", remedy: "use a smaller image, or a host with larger slots")
            ?? finding(inventory.imageRoomBytes, of: "the disk for downloads", remedy: "free some space on the disk")
    }

    /// Lists the changed files in the host's `/etc` that the target's OS image replaces, and that it does not keep.
    static func discardedFiles(on host: EdgeHost, by target: ClusterRevision) -> Finding? {
        if let booted = host.os.digest, target.systemImages.contains(where: { $0.hasSuffix("@" + booted) }) {
            return nil
        }
        let kept = target.osValues["pack", "persistentPaths"]?.stringList ?? []
        let reported = host.inventory.discardedFiles.prefix(HostInventory.discardedFileLimit)
        var listed = reported.filter { file in !kept.contains { file == $0 || file.hasPrefix($0 + "/") } }
        if let count = host.inventory.discardedFileCount, count > reported.count {
            listed.append("up to \(count - reported.count) files that the host has not listed")
        }
        guard !listed.isEmpty else { return nil }
        return Finding(
            .warns, .filesDiscarded, host: host.name,
            message: "the new OS image discards what was changed on \(host.name) in \(listed.joined(separator: ", "))",
            remedy: "to keep a file or a directory, add its path to pack.persistentPaths of any layer in this change")
    }

    /// The hosts whose last attempt with the target's image or version of Kubernetes was rolled back.
    struct Rollbacks {
        private let target: ClusterRevision
        private let fromImage: Set<String>
        private let fromKubernetes: Set<String>

        init(from target: ClusterRevision, in pool: PoolID, _ updates: [ClusterUpdate], _ revisions: [ClusterRevision])
        {
            self.target = target
            let digest = ImageDigest.of(reference: target.osImage)
            fromImage = Self.hosts(
                revisions.filter { ImageDigest.of(reference: $0.forPool(pool).osImage) == digest }, updates)
            fromKubernetes = Self.hosts(revisions.filter { $0.kubernetesVersion == target.kubernetesVersion }, updates)
        }

        func finding(for host: PlanRecord.Host) -> Finding? {
            let name = host.name
            switch host.impact {
            case .repave where fromImage.contains(name):
                return Finding(
                    .blocks, .rolledBackBefore, host: name,
                    message: "\(name) rolled back from the operating system \(target.osVersion) before, and refuses it",
                    remedy: "use another image, or allow another attempt when the rollout halts there")
            case .rollingUpgrade where fromKubernetes.contains(name):
                return Finding(
                    .risks, .rolledBackBefore, host: name,
                    message: "\(name) rolled back from Kubernetes \(target.kubernetesVersion) before",
                    remedy: "make sure that the cause is gone: `corbel host logs \(name) -n \(target.namespace)`")
            default: return nil
            }
        }

        /// Returns the hosts that caused a rollback in an update to one of `revisions`, and have completed none since.
        private static func hosts(_ revisions: [ClusterRevision], _ updates: [ClusterUpdate]) -> Set<String> {
            let names = Set(revisions.map(\.name))
            var failed: Set<String> = []
            for host in updates.filter({ names.contains($0.toRevision) }).sortedByStart.flatMap({ $0.hostStatuses }) {
                if host.phase == .reverted, host.cause == .host { failed.insert(host.name) }
                if host.phase == .done { failed.remove(host.name) }
            }
            return failed
        }
    }
}

extension EdgeHost {
    fileprivate var staticAddresses: [String] { self.site.links.flatMap(\.device.ipAddresses).map(\.description) }
}
