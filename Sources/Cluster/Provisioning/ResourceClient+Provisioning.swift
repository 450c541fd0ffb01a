import APIMachinery
import ClusterControllers
import ControlLoop
import ControllerRuntime
public import CorbelAPI
import Effects
import Logging
public import ResourceClient

extension ResourceClient {
    /// Binds the token of a provisioned machine to a key, at the cluster's owner. The same key may repeat this.
    ///
    /// - Returns: `false` if the token is not that of the host, or another key has used it.
    public func redeem(_ token: String, of host: ObjectKey, for keyDigest: String) async throws -> Bool {
        // Anyone can send these names, and they become parts of a path.
        guard let cluster = ProvisioningSecret.cluster(ofToken: token),
            [host.namespace, host.name, cluster].allSatisfy({ NameSyntax.subdomainProblem($0) == nil })
        else { return false }
        let stored = try await find(Secret.self, namespace: host.namespace, name: ObjectName.provisioning(cluster))
        let name = ObjectName.machine(host.name, of: cluster)
        guard let machine = try await find(Machine.self, namespace: host.namespace, name: name),
            machine.clusterName == cluster,
            let bound = ProvisioningSecret(stored)?.redeem(token, of: machine, for: keyDigest)
        else { return false }
        // Of two keys at the same time, one gets a conflict.
        if bound != machine { _ = try await update(bound, by: "corbel-provisioner") }
        return true
    }

    /// Tries each write, and reports refusals at the cluster. The next pass decides again on those that fail.
    func attempt(_ mutations: [Mutation], for cluster: EdgeCluster, time: any TimeSource, logger: Logger) async throws {
        let errors = ObjectErrors(of: "corbel-provisioner", client: self, time: time, logger: logger)
        for mutation in mutations {
            try await errors.isolating(cluster, to: "update the machines") {
                try await MutationWriter(client: self, manager: "corbel-provisioner").write(mutation)
            }
        }
    }
}
