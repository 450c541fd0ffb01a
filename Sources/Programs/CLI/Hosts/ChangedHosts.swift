import CorbelAPI
import KubeClient
import Planning
import Reports
import ResourceClient

/// The result of patching several hosts.
struct ChangedHosts: Sendable {
    private(set) var hosts: [EdgeHost] = []
    private var failures: [UserFacingError] = []

    /// Changes each host by the merge patch that `patch` returns; `nil` leaves the host as it is.
    init(_ names: [String], _ connection: Connection, by patch: (EdgeHost) -> JSONValue?) async throws {
        for name in names {
            do {
                let key = EdgeHost.key(namespace: connection.namespace, name: name)
                let host = try await connection.client.amend(key) { patch(EdgeHost($0)) }
                hosts.append(EdgeHost(host))
            } catch let error as StatusError {
                // Continue, so that a misspelt or forbidden name does not leave the other hosts unrevoked.
                let problem = ConnectionDiagnosis.diagnose(error, server: connection.server)
                failures.append(UserFacingError(diagnosing: problem))
            }
        }
    }

    /// Prints the hosts that have changed: one object or an array of several, or lines that end with `state`.
    func show(_ state: String, _ output: OutputFormat, _ terminal: any Terminal) {
        guard !hosts.isEmpty else { return }
        let text = hosts.map { "edgehost.corbel.dev/\($0.name) \(state)\n" }.joined()
        let json = hosts.count == 1 ? hosts[0].withoutManagedFields : .array(hosts.map(\.withoutManagedFields))
        terminal.writeResult(output.render(json, text: text))
    }

    /// Reports the hosts that could not be changed, and returns the exit code.
    func finish(_ terminal: any Terminal) -> Int32 {
        for failure in failures { terminal.writeProgress(failure.text) }
        return failures.isEmpty ? 0 : 1
    }
}
