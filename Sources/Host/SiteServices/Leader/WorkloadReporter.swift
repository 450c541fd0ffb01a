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
        report.failingProbes = try await failingProbes()
        return report
    }

    private func failingProbes() async throws -> [String] {
        guard let cluster = try await cluster(), !cluster.updatePolicy.ignoresProbes,
            let name = cluster.currentRevision,
            let revision = try await site.find(ClusterRevision.self, namespace: cluster.namespace, name: name)
        else { return [] }
        var failures: [String] = []
        for layer in revision.layers {
            for probe in layer.readyToProceed {
                guard let cause = try await failure(of: probe) else { continue }
                failures.append("the probe \(probe.name) of the layer \(layer.name) fails, as it does now: \(cause)")
            }
        }
        return failures
    }

    /// Returns `nil` before the pivot, when the site does not serve Corbel's kinds yet.
    private func cluster() async throws -> EdgeCluster? {
        do {
            return try await site.list(EdgeCluster.self).first
        } catch let error as StatusError where error.reason == .notFound {
            return nil
        }
    }

    private func failure(of probe: ReadinessProbe) async throws -> String? {
        do {
            let objects = try await site.objects(probe.key, labelSelector: probe.selector)
            return probe.failure(among: objects)?.message
        } catch let error as StatusError where !error.isTransient {
            return "its objects cannot be read: \(error.message)"
        }
    }

    private func scheduling() async throws -> SiteWorkloads {
        var options = ListOptions()
        options.fieldSelector = "status.phase!=Succeeded,status.phase!=Failed"
        options.limit = SiteWorkloads.podLimit + 1
        // A backup that a drain interrupts starts again.
        let pods = try await site.list(Pod.groupKind, options).items.map { Pod($0) }
            .filter { $0.label(VolumeBackup.taskLabel) == nil }
        options.fieldSelector = ""
        let volumes = try await site.list(GroupKind(APIGroup.core, "PersistentVolume"), options).items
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
