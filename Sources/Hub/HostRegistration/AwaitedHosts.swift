import CorbelAPI
import Effects
import ResourceClient
import Synchronization

/// Finds out whether a cluster lists a host. Hosts register by the thousand, so concurrent requests share one list.
final class AwaitedHosts: Sendable {
    private struct State {
        /// The number of lists that have been started.
        var started = 0
        var last: (number: Int, project: String, hosts: Set<String>)?
    }

    private let client: any ResourceClient
    private let access = AsyncSemaphore(width: 1)
    private let state = Mutex(State())

    init(client: any ResourceClient) { self.client = client }

    /// The result reflects every change that was complete before the call.
    func contains(_ host: ObjectKey) async throws -> Bool {
        let earlier = state.withLock(\.started)
        await access.enter()
        defer { access.leave() }
        if let last = state.withLock(\.last), last.number > earlier, last.project == host.namespace {
            return last.hosts.contains(host.name)
        }
        state.withLock { $0.started += 1 }
        let clusters = try await client.list(EdgeCluster.self, namespace: host.namespace)
        let hosts = Set(clusters.flatMap { $0.listedHostKeys.map(\.name) + $0.provisionedHosts })
        state.withLock { $0.last = ($0.started, host.namespace, hosts) }
        return hosts.contains(host.name)
    }
}
