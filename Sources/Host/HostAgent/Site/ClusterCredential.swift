import CorbelAPI
import Effects
import HostStateMachine
import KubeClient

/// Credentials that the cluster's CA signs on a control-plane host.
struct ClusterCredential: Sendable {
    private static let directory = "/run/corbel"

    let effects: HostEffects

    /// Returns a short-lived credential for joining hosts.
    ///
    /// - Parameter words: The distribution's `JoinMaterialSource.credentialCommand`.
    func issueBootstrapper(with words: [String]) async throws -> Kubeconfig {
        guard let program = words.first else { throw HostFailure(.invalid, "an empty command") }
        let result = try await effects.commands.run(Command(program, Array(words.dropFirst()), timeout: .seconds(30)))
        guard result.isSuccess else {
            let name = words.filter { !$0.hasPrefix("--") }.joined(separator: " ")
            throw HostFailure(.commandFailed, "\(name): \(result.failureReason)")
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
