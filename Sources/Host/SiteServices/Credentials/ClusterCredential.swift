import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import KubeClient

/// Credentials that the cluster's CA signs on a control-plane host.
struct ClusterCredential: Sendable {
    private static let directory = "/run/corbel"

    let effects: HostEffects

    /// Returns a short-lived credential for a joining host.
    ///
    /// - Parameter words: The command of the distribution's `JoinMaterialSource.Credential`.
    func issueBootstrapper(with words: [String]) async throws -> Kubeconfig {
        let printed = try await output(of: words)
        // The reader of kubeconfigs needs a file.
        let path = Self.directory + "/bootstrapper.kubeconfig"
        try await effects.files.makeDirectory(Self.directory, mode: 0o700)
        try await effects.files.writeDurably(path, printed, mode: 0o600)
        let kubeconfig = try await KubeconfigReader(effects: effects).kubeconfig(at: path)
        try await effects.files.remove(path)
        return kubeconfig
    }

    /// Returns the token that a command prints.
    func issueToken(with words: [String]) async throws -> String {
        String(repairing: try await output(of: words)).filter { !$0.isWhitespace }
    }

    private func output(of words: [String]) async throws -> [UInt8] {
        guard let program = words.first else { throw HostFailure(.invalid, "an empty command") }
        let result = try await effects.commands.run(Command(program, Array(words.dropFirst()), timeout: .seconds(30)))
        guard result.isSuccess else {
            let name = words.filter { !$0.hasPrefix("--") }.joined(separator: " ")
            throw HostFailure(.commandFailed, "\(name): \(result.failureReason)")
        }
        return result.output
    }
}
