import ClusterControllers
import CorbelAPI
public import ResourceClient
public import Revisions

/// Reads a site's workloads for a plan or a forecast at the hub.
public struct WorkloadReporter: Sendable {
    let site: any ResourceClient

    public init(site: any ResourceClient) {
        self.site = site
    }

    public func report() async throws -> SiteWorkloads {
        var report = try await scheduling()
        report.unmigratableMachines = try await site.unmigratableMachines()
        return report
    }

    private func scheduling() async throws -> SiteWorkloads {
        var options = ListOptions()
        options.fieldSelector = "status.phase!=Succeeded,status.phase!=Failed"
        options.limit = SiteWorkloads.podLimit + 1
        let pods = try await site.list(Pod.groupKind, options).items.map { Pod($0) }
        var volumes: [Unstructured] = []
        if pods.contains(where: { !$0.volumeClaims.isEmpty }) {
            options.fieldSelector = ""
            volumes = try await site.list(GroupKind(APIGroup.core, "PersistentVolume"), options).items
        }
        var nodes = try await site.list(Node.self)
        // The cordon of an update or a restart ends before the next one starts.
        for index in nodes.indices where ![nil, "maintenance"].contains(nodes[index].annotation(Annotation.cordonedBy))
        {
            nodes[index].isUnschedulable = false
        }
        let budgets = try await site.list(PodDisruptionBudget.self)
        return SiteWorkloads(nodes: nodes, pods: pods, budgets: budgets, volumes: volumes)
    }
}
