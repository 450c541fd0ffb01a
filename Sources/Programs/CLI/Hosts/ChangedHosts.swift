import CorbelAPI
import KubeClient
import ResourceClient

/// The hosts that a command has changed, and why it could not change others.
struct ChangedHosts: Sendable {
    private(set) var hosts: [EdgeHost] = []
    private var refusals: [CommandFailure] = []

    /// Changes each host by the merge patch that `patch` returns; `nil` leaves the host as it is.
    init(_ names: [String], _ connection: Connection, by patch: (EdgeHost) -> JSONValue?) async throws {
        for name in names {
            do {
                let key = EdgeHost.key(namespace: connection.namespace, name: name)
                let host = try await connection.client.amend(key) { patch(EdgeHost(json: $0.json)) }
                hosts.append(EdgeHost(json: host.json))
            } catch let error as StatusError {
                // A misspelt name, or a host that the user may not change, must not protect the others.
                let problem = ConnectionDiagnosis.diagnose(error, server: connection.server)
                refusals.append(CommandFailure(diagnosing: problem))
            }
        }
    }

    /// Prints the hosts that have changed: one object or an array of several, or lines that end with `state`.
    func show(_ state: String, _ output: OutputFormat, _ terminal: any Terminal) {
        guard !hosts.isEmpty else { return }
        let text = hosts.map { "edgehost.corbel.dev/\($0.name) \(state)\n" }.joined()
        let json = hosts.count == 1 ? hosts[0].shown : .array(hosts.map(\.shown))
        terminal.writeResult(output.render(json, text: text))
    }

    /// Reports the hosts that could not be changed, and returns the exit code.
    func finish(_ terminal: any Terminal) -> Int32 {
        for refusal in refusals { terminal.writeProgress(refusal.text) }
        return refusals.isEmpty ? 0 : 1
    }
}
