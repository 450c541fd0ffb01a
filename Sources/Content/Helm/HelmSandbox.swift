import CorbelAPI
import Effects

/// Confines a run of Helm with `prlimit` and `unshare` of util-linux.
struct HelmSandbox: Sendable {
    private static let timeout = Duration.seconds(120)
    private static let memoryLimitInMiB = 1024
    private static let unshare = ["unshare", "--user", "--net", "--"]

    /// Helm finds no configuration, plugin or cluster. The proxy refuses every connection, which matters only if there
    /// is no network namespace.
    private static let environment = Command.plainEnvironment.merging([
        "HOME": "/nonexistent", "KUBECONFIG": "/dev/null", "HELM_NO_PLUGINS": "1",
        "HTTP_PROXY": "http://127.0.0.1:0", "HTTPS_PROXY": "http://127.0.0.1:0",
        // The stack of each thread counts as memory, and Go has to collect garbage before it reaches the limit.
        "GOMAXPROCS": "2", "GOMEMLIMIT": "\(memoryLimitInMiB * 3 / 4)MiB",
    ]) { $1 }

    let commands: any CommandRunner

    /// Returns the standard output of a successful run. See ``Helm`` for the errors.
    func output(of program: String, _ arguments: [String], input: [UInt8]) async throws -> [UInt8] {
        // The limit is on writable memory and not on address space, of which Go reserves far more than it uses. A core
        // dump would contain the values.
        let limits = ["--data=\(Self.memoryLimitInMiB << 20)", "--core=0", "--"]
        let command = Command(
            "prlimit", limits + (await hasNamespaces(for: program) ? Self.unshare : []) + [program] + arguments,
            environment: Self.environment, workingDirectory: "/", input: input, outputLimit: Helm.sizeLimit,
            timeout: Self.timeout)
        do {
            return try Self.output(of: try await commands.run(command))
        } catch let error as EffectError {
            guard error.code == .timeout else { throw StatusError(.serviceUnavailable, error.message) }
            throw StatusError(.timeout, "helm did not finish within \(Self.timeout.goNotation)")
        }
    }

    /// Returns whether this process may create namespaces, which containers and some distributions forbid, and can
    /// start the program in them. Root loses its access to the home directories of other users there.
    private func hasNamespaces(for program: String) async -> Bool {
        let probe = Command(Self.unshare[0], Array(Self.unshare.dropFirst()) + ["test", "-x", program])
        return (try? await commands.run(probe))?.isSuccess == true
    }

    private static func output(of result: CommandResult) throws -> [UInt8] {
        guard case .exited(let code) = result.termination else {
            throw StatusError(.serviceUnavailable, "helm was killed, perhaps because the machine is short of memory")
        }
        if result.isTruncated { throw StatusError(.invalid, "the chart renders more than \(Helm.sizeLimit >> 20) MiB") }
        if code == 0 { return result.output }
        let lines = String(repairing: result.errorOutput).split(whereSeparator: \.isNewline)
        if code != 1, lines.contains(where: { $0.contains("out of memory") || $0.contains("cannot allocate memory") }) {
            throw StatusError(.invalid, "the chart needs more than \(memoryLimitInMiB) MiB of memory")
        }
        // Warnings precede the error, and advice about Helm's options follows it.
        let start = lines.firstIndex { $0.hasPrefix("Error: ") } ?? 0
        let words = lines[start...].prefix(40).filter { !$0.hasPrefix("Use --debug") }
            .flatMap { $0.split(whereSeparator: \.isWhitespace) }
        let message = words.drop { $0 == "Error:" }.joined(separator: " ")
        throw StatusError(.invalid, String(message.prefix(2000)))
    }
}
