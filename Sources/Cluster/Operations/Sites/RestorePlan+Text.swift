import APIMachinery
import ClusterControllers
public import CorbelAPI

extension RestorePlan {
    private var age: Duration { max(now - snapshot.time, .zero) }

    private var leavesUpdate: Bool { snapshot.clusterRevision.map { !cluster.isDesiredRevision($0) } ?? false }

    /// What the restore will do, as sentences.
    public var consequences: [String] {
        guard let continued else { return data + hostConsequences + warnings }
        return ["The restore \(continued.name) from \(snapshot.name) is \(continued.phase.rawValue), and continues."]
            + absences
    }

    private var data: [String] {
        var lines = [
            "The data is \(HumanDuration.text(age)) old: the snapshot \(snapshot.name) was taken at "
                + "\(snapshot.time.rfc3339). All changes to Kubernetes objects since then are lost.",
            "The cluster comes back with the revision \(snapshot.clusterRevision ?? "") (Kubernetes "
                + "\(snapshot.kubernetesVersion ?? "")), and with the snapshot's CA, whose credentials stay valid.",
        ]
        if cluster.awaitsRestore { return lines }
        if let created = cluster.creationTimestamp, (snapshot.creationTimestamp ?? snapshot.time) < created {
            lines.append("The snapshot is of an earlier cluster with this name. Its CA replaces the current one.")
        }
        if leavesUpdate { lines.append("The spec has changed since. That becomes an update, which needs approval.") }
        return lines
    }

    private var hostConsequences: [String] {
        var lines = ["\(firstHost) first tests the snapshot. Until that has succeeded, the restore can be cancelled."]
        if cluster.provisionedHosts.contains(firstHost), !resetHosts.contains(firstHost) {
            lines = [
                "No machine of the control plane is left, so the restore cannot be cancelled. The provider creates "
                    + "\(firstHost) again, once it no longer has the former machine."
            ]
        }
        if !resetHosts.isEmpty {
            lines.append("Then all workloads stop, and these hosts are reset: \(resetHosts.joined(separator: ", ")).")
        }
        lines.append("The cluster starts on \(firstHost). \(volumes)")
        if !cluster.instances.isEmpty {
            let machines = cluster.instances.map { $0.host }.joined(separator: ", ")
            lines.append(
                "These virtual machines keep their disks, if they still exist: \(machines). Any that the site has "
                    + "created without reporting them to the hub are deleted.")
        }
        return lines + absences
    }

    private var volumes: String {
        guard restoresVolumes else {
            let kept = "Volumes keep their current data, and are not rolled back."
            return cluster.currentBackup.volumes == nil ? kept : "\(kept) Their backups are not used."
        }
        return "Each volume that has a backup loses its current data, and gets that of its newest backup. Pods wait "
            + "for the data of their volumes."
    }

    private var absences: [String] {
        var lines: [String] = []
        if !lostHosts.isEmpty {
            lines.append(
                "These hosts are lost, with the data on their disks: \(lostHosts.joined(separator: ", ")). One that "
                    + "returns is reset, and joins again if a pool names it.")
        }
        if !replacements.isEmpty {
            let pairs = replacements.sorted { $0.key < $1.key }.map { "\($0.value) replaces \($0.key)" }
            lines.append("The pools change at once: \(pairs.joined(separator: ", ")). Update your manifests too.")
        }
        return lines
    }

    private var warnings: [String] {
        var lines: [String] = []
        let controlPlane = Set(cluster.controlPlaneMembers + (cluster.controlPlanePool?.activeHosts ?? []))
        let gone = lostHosts.filter(controlPlane.contains)
        if cluster.network?.controlPlaneEndpoint == nil, !gone.isEmpty {
            lines.append(
                "The cluster has no control-plane endpoint. Kubeconfigs with the address of "
                    + "\(gone.joined(separator: " or ")) need the address of \(firstHost).")
        }
        if !cluster.scaledPools.isEmpty { lines.append("Pools that were scaled return to their size in the spec.") }
        if let unfinished { lines.append("This restore takes the place of \(unfinished.name).") }
        return lines
    }

    /// The plan as human-readable text.
    public var text: String {
        "Restore of \(cluster.name):\n" + consequences.map { "  - \($0)\n" }.joined()
    }

    /// `{cluster, snapshot, snapshotTime, ageSeconds, revision, kubernetesVersion, firstHost, resetHosts, lostHosts,
    /// replacements: {old: new}, volumes, leavesUpdate, needsKey, consequences}`.
    public var json: JSONValue {
        var json: JSONValue = [
            "cluster": .string(cluster.name), "snapshot": .string(snapshot.name),
            "snapshotTime": .string(snapshot.time.rfc3339), "ageSeconds": .integer(age.components.seconds),
            "firstHost": .string(firstHost), "leavesUpdate": .bool(leavesUpdate), "needsKey": .bool(needsKey),
        ]
        json["revision"] = snapshot.clusterRevision.map { .string($0) }
        json["kubernetesVersion"] = snapshot.kubernetesVersion.map { .string($0) }
        json["volumes"] = .bool(restoresVolumes)
        json["resetHosts"] = JSONValue(resetHosts)
        json["lostHosts"] = JSONValue(lostHosts)
        json["replacements"] = JSONValue(replacements)
        json["consequences"] = JSONValue(consequences)
        return json
    }
}
