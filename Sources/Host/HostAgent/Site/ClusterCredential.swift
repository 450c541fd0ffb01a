import CorbelAPI
import Effects
import HostStateMachine
import KubeClient

/// Credentials that the cluster's authority signs on a control-plane host, with `kubeadm kubeconfig user`.
struct ClusterCredential: Sendable {
    /// The group that kubeadm permits to request node certificates.
    private static let bootstrappers = "system:bootstrappers:kubeadm:default-node-token"
    private static let directory = "/run/corbel"

    let effects: HostEffects

    /// Returns a credential for joining hosts, valid for a day.
    func issueBootstrapper() async throws -> Kubeconfig {
        let result = try await effects.commands.run(
            Command(
                "kubeadm",
                [
                    "kubeconfig", "user", "--client-name=system:bootstrap:corbel", "--org=\(Self.bootstrappers)",
                    "--validity-period=24h", "--config=/etc/kubernetes/corbel/kubeadm.json",
                ], timeout: .seconds(30)))
        guard result.isSuccess else {
            throw HostFailure(.commandFailed, "kubeadm kubeconfig user: \(result.failureReason)")
        }
        // The reader of kubeconfigs needs a file.
        let path = Self.directory + "/bootstrapper.kubeconfig"
        try await effects.files.makeDirectory(Self.directory, mode: 0o700)
        try await effects.files.writeDurably(path, result.output, mode: 0o600)
        let kubeconfig = try await KubeconfigReader(effects: effects).kubeconfig(at: path)
        try await effects.files.remove(path)
        return kubeconfig
    }
}
