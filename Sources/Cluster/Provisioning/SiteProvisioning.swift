import ClusterControllers
import ControlLoop
import CorbelAPI
import Effects
public import Logging
public import ResourceClient
import Revisions

/// Creates, deletes and autoscales the machines of a site, on its leader. It needs no hub.
public struct SiteProvisioning: Sendable {
    private static let interval = Duration.seconds(10)

    private let namespace: String
    private let site: any ResourceClient
    private let access: ProviderAccess
    private let logger: Logger

    public init(namespace: String, site: any ResourceClient, access: ProviderAccess, logger: Logger) {
        self.namespace = namespace
        self.site = site
        self.access = access
        self.logger = logger
    }

    /// Runs until it is cancelled.
    public func run() async throws { try await runTogether([{ try await provision() }, { try await autoscale() }]) }

    private func provision() async throws {
        var provisioner = Provisioner(at: .site, client: site, access: access, logger: logger)
        try await repeatPasses { cluster in
            guard let name = cluster.provisioningSecretName,
                let secret = ProvisioningSecret(try await site.find(Secret.self, namespace: namespace, name: name))
            else { return Self.interval }
            return try await provisioner.pass(cluster, secret)
        }
    }

    private func autoscale() async throws {
        var autoscaler = Autoscaler()
        try await repeatPasses { cluster in
            guard Autoscaler.applies(to: cluster) else { return Self.interval }
            let scope = ClusterScope(try await workloads(), namespace: namespace, name: cluster.name)
            let mutations = autoscaler.plan(scope, now: access.time.now, uptime: access.time.uptime)
            try await site.attempt(mutations, for: cluster, time: access.time, logger: logger)
            return Self.interval
        }
    }

    private func workloads() async throws -> Snapshot {
        var pods = ListOptions()
        pods.fieldSelector = "status.phase!=Succeeded,status.phase!=Failed"
        pods.limit = SiteWorkloads.podLimit + 1
        let own = [
            Cluster.groupKind, MachineDeployment.groupKind, MachineSet.groupKind, Machine.groupKind,
            ClusterUpdate.groupKind, EdgeCluster.groupKind,
        ]
        let others = [Node.groupKind, PodDisruptionBudget.groupKind, Autoscaler.volumeKind]
        var objects = try await site.objects(of: [Pod.groupKind], pods)
        objects += try await site.objects(of: others, ListOptions())
        objects += try await site.objects(of: own, ListOptions(namespace: namespace))
        return Snapshot(objects)
    }

    /// - Parameter pass: Returns the time until the next.
    private func repeatPasses(_ pass: (EdgeCluster) async throws -> Duration) async throws {
        while true {
            var delay = Self.interval
            do {
                if let cluster = try await site.list(EdgeCluster.self, namespace: namespace).first {
                    delay = try await pass(cluster)
                }
            } catch let error as StatusError {
                logger.info("cannot read the site's machines", metadata: ["error": "\(error.message)"])
            }
            try await access.time.sleep(for: delay)
        }
    }
}
