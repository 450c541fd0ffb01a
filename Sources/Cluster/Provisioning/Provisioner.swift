public import ClusterControllers
import ControlLoop
public import CorbelAPI
import Effects
public import Logging
import Providers
public import ResourceClient

/// Runs the `InstanceController` of one cluster against an API server and a provider.
public struct Provisioner: Sendable {
    private let side: ClusterOwner
    private let client: any ResourceClient
    private let access: ProviderAccess
    private let logger: Logger
    private var controller: InstanceController

    public init(at side: ClusterOwner, client: any ResourceClient, access: ProviderAccess, logger: Logger) {
        controller = InstanceController(at: side)
        self.side = side
        self.client = client
        self.access = access
        self.logger = logger
    }

    /// Makes one pass, and returns the time until the next.
    public mutating func pass(_ cluster: EdgeCluster, _ secret: ProvisioningSecret) async throws -> Duration {
        let start = access.time.uptime
        var credentials: Secret?
        var found: Result<[Instance], ProviderError>?
        var objects = [Unstructured(cluster)]
        if controller.usesProvider(for: cluster) {
            if let name = cluster.infrastructure?.credentialsFrom?.name {
                credentials = try await client.find(Secret.self, namespace: cluster.namespace, name: name)
            }
            found = await access.call(cluster, credentials, within: .seconds(120)) {
                try await $0.find(owner: secret.owner)
            }
            try Task.checkCancellation()
            objects = try await read(cluster)
        }
        let scope = ClusterScope(Snapshot(objects), namespace: cluster.namespace, name: cluster.name)
        let plan = controller.plan(scope, secret, found: found, now: access.time.now, uptime: start)
        try await client.attempt(plan.mutations, for: cluster, time: access.time, logger: logger)
        let results = await perform(plan.calls, cluster, credentials)
        for (call, error) in results { controller.record(error, of: call, uptime: access.time.uptime) }
        return plan.delay
    }

    /// Reads the objects in the order that the controller relies on.
    private func read(_ cluster: EdgeCluster) async throws -> [Unstructured] {
        var kinds = [Machine.groupKind, HostMachine.groupKind, Cluster.groupKind]
        if let provider = cluster.infrastructure?.provider { kinds += [provider.clusterKind, provider.templateKind] }
        var objects = try await client.objects(
            of: kinds, ListOptions(namespace: cluster.namespace, ofCluster: cluster.name))
        if side == .site { objects += try await client.objects(of: [Node.groupKind], ListOptions()) }
        // A change of the owner or a restore calls for other reads, so the pass ends without its EdgeCluster.
        let current = try await client.find(EdgeCluster.self, namespace: cluster.namespace, name: cluster.name)
        guard let current, current.uid == cluster.uid, current.epoch == cluster.epoch else { return [] }
        return objects + [Unstructured(current)]
    }

    private func perform(
        _ calls: [InstanceController.Call], _ cluster: EdgeCluster, _ credentials: Secret?
    ) async -> [(InstanceController.Call, ProviderError?)] {
        await withTaskGroup(of: (InstanceController.Call, ProviderError?).self) { group in
            for call in calls { group.addTask { (call, await self.send(call, cluster, credentials)) } }
            var results: [(InstanceController.Call, ProviderError?)] = []
            for await result in group { results.append(result) }
            return results
        }
    }

    private func send(
        _ call: InstanceController.Call, _ cluster: EdgeCluster, _ credentials: Secret?
    ) async -> ProviderError? {
        let result: Result<Void, ProviderError> = await access.call(cluster, credentials, within: .seconds(1800)) {
            provider in
            // A leader that has lost its lease starts nothing more.
            try Task.checkCancellation()
            switch call {
            case .create(let request):
                try await provider.create(request)
                logger.notice("created a machine", metadata: ["name": "\(request.name)"])
            case .delete(let instance):
                try await provider.delete(instance)
                logger.notice("deleted a machine", metadata: ["name": "\(instance.name)"])
            }
        }
        guard case .failure(let error) = result else { return nil }
        return error
    }
}
