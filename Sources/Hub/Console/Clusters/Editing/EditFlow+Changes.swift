import CorbelAPI
import Operations
import Planning
import WebUI

// The changes to an existing cluster.
extension EditFlow {
    private static let joining =
        "Each new host installs the cluster's OS image, which may reboot it, and then joins. This needs no approval."
    private static let leaving = [
        "Each host that leaves is cordoned and drained, so its pods move to other hosts. This needs no approval.",
        "It is then reset, and becomes free for another cluster. Data on its disks stays there, and is not moved.",
    ]
    private static let updating = [
        "If the cluster's content changes, the hub creates an update. Nothing runs differently before it is approved.",
        "If the cluster's approval is Automatic, the hub approves it without asking.",
    ]

    static func changingProfiles(of cluster: EdgeCluster, _: PageContext) -> EditFlow {
        EditFlow(
            title: "Change profiles", start: ClusterEdit(changing: cluster), steps: [ProfileStep(), VariableStep()],
            action: "Save the profiles", consequences: updating, destination: (nil, "The profiles are saved."))
    }

    static func changingVariables(of cluster: EdgeCluster, _: PageContext) -> EditFlow {
        EditFlow(
            title: "Edit variables", start: ClusterEdit(changing: cluster), steps: [VariableStep()],
            action: "Save the variables", consequences: updating, destination: (nil, "The variables are saved."))
    }

    static func changing(_ title: String, in step: any EditStep) -> @Sendable (EdgeCluster, PageContext) -> EditFlow {
        { cluster, _ in
            EditFlow(
                title: title, start: ClusterEdit(changing: cluster), steps: [step], action: "Save",
                consequences: updating, destination: (nil, "The change is saved."))
        }
    }

    static func upgrading(_ cluster: EdgeCluster, _ context: PageContext) async throws -> EditFlow {
        let all = try await Upgrade.all(for: cluster, context)
        guard let upgrade = all.first(where: { $0.id == context.parameter("profile") }) else {
            throw StatusError(.notFound, "\(cluster.name) has no such upgrade any more")
        }
        var edit = ClusterEdit(changing: cluster)
        edit.newProfile = upgrade.isNew ? upgrade.profile : nil
        let follows = cluster.profiles.contains {
            upgrade.profile.isNamed(by: $0) && $0.version == ProfileReference.latest
        }
        if !follows { edit.cluster.use(upgrade.profile) }
        let creation =
            "The profile \(upgrade.profile.title) is created. Clusters that follow `latest` get an update too."
        return EditFlow(
            title: "Upgrade \(upgrade.title)", start: edit, action: "Request the upgrade",
            consequences: (upgrade.isNew ? [creation] : []) + updating, destination: (nil, "The upgrade is requested."))
    }

    static func includingRevertedChanges(in cluster: EdgeCluster, _: PageContext) -> EditFlow {
        var edit = ClusterEdit(changing: cluster)
        edit.cluster.includeRevertedChanges()
        return EditFlow(
            title: "Apply the reverted change again", start: edit, action: "Request the change",
            consequences: updating, destination: (nil, "The change is requested again."))
    }

    static func addingHosts(to cluster: EdgeCluster, _ context: PageContext) throws -> EditFlow {
        let pool = try namedPool(of: cluster, context)
        let notice = PoolChange.adding(context.form.all(PoolStep.hostsField), to: pool, among: cluster.pools).notice
        return EditFlow(
            title: "Add hosts to \(pool.name)", start: ClusterEdit(changing: cluster),
            steps: [PoolStep(operation: .add(pool))], action: "Add the hosts",
            consequences: [notice, joining].compactMap(\.self), destination: ("pools", "The hosts are added."))
    }

    static func removingHosts(from cluster: EdgeCluster, _ context: PageContext) throws -> EditFlow {
        let pool = try namedPool(of: cluster, context)
        return EditFlow(
            title: "Remove hosts from \(pool.name)", start: ClusterEdit(changing: cluster),
            steps: [PoolStep(operation: .remove(pool))], action: "Remove the hosts", isDestructive: true,
            consequences: leaving, destination: ("pools", "The hosts are leaving \(pool.name)."))
    }

    static func replacingHost(of cluster: EdgeCluster, _ context: PageContext) throws -> EditFlow {
        let (pool, host) = (try namedPool(of: cluster, context), context.parameter("host"))
        let revoke = "If \(host) is gone for good, revoke it afterwards. Otherwise the hub keeps waiting to reset it."
        return EditFlow(
            title: "Replace \(host)", start: ClusterEdit(changing: cluster),
            steps: [PoolStep(operation: .replace(host, pool))], action: "Replace the host", isDestructive: true,
            consequences: [joining] + leaving + [revoke], destination: ("pools", "\(host) is being replaced."))
    }

    static func addingPool(to cluster: EdgeCluster, _: PageContext) -> EditFlow {
        EditFlow(
            title: "Add a worker pool", start: ClusterEdit(changing: cluster), steps: [PoolStep(operation: .create)],
            action: "Add the pool", consequences: [joining], destination: ("pools", "The pool is added."))
    }

    static func removingPool(of cluster: EdgeCluster, _ context: PageContext) throws -> EditFlow {
        let name = context.parameter("pool")
        var edit = ClusterEdit(changing: cluster)
        edit.cluster.pools = try PoolChange.removePool(name).applied(to: cluster.pools)
        return EditFlow(
            title: "Remove the pool \(name)", start: edit, action: "Remove the pool", isDestructive: true,
            consequences: removalConsequences(of: try namedPool(of: cluster, context)),
            destination: ("pools", "The pool \(name) is being removed."))
    }

    static func removalConsequences(of pool: HostPool) -> [String] {
        pool.isProvisioned ? [leaving[0], "Its virtual machine is then deleted, with all data on its disk."] : leaving
    }

    private static func namedPool(of cluster: EdgeCluster, _ context: PageContext) throws -> HostPool {
        let name = context.parameter("pool")
        if let pool = cluster.pools.first(where: { $0.name == name }) { return pool }
        throw StatusError(.notFound, "the cluster \(cluster.name) has no pool \(name)")
    }
}
