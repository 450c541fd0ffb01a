public import CorbelAPI
public import Effects
import Synchronization

/// Passes objects to the leaders of sites, which apply them as a dry run, and returns their verdicts. It requests
/// their workloads in the same way.
///
/// The hub has no credentials for a site and cannot dial in, so each leader keeps one request open
/// (``SiteDryRunHandler``). A site that has none open at this hub is not waited for.
public final class SiteDryRuns: Sendable {
    /// How long a caller waits for the verdicts.
    static let timeout = Duration.seconds(20)
    /// The most dry runs that may be open for one site.
    private static let openLimit = 4

    private struct Request {
        let id: String
        /// What the leader receives; `nil` once it has.
        var body: [UInt8]?
        let response = BytePipe()
    }

    private struct Site {
        /// The number of open requests from the site.
        var listeners = 0
        var requests: [Request] = []
        /// Sent when a request is added.
        var arrival = Signal()
    }

    private let time: any TimeSource
    private let count = Atomic(0)
    private let sites = Mutex<[ObjectKey: Site]>([:])

    public init(time: any TimeSource) { self.time = time }

    /// Returns the site's verdicts in the order of the objects, which may end early. They are empty if the site is not
    /// connected to this hub, is busy, or does not respond in time.
    public func verdicts(on objects: [Unstructured], at cluster: ObjectKey) async throws -> [JSONValue] {
        guard !objects.isEmpty else { return [] }
        let message: JSONValue = ["objects": .array(objects.map(\.json))]
        return try await response(to: message, from: cluster)?["verdicts"]?.arrayValue ?? []
    }

    /// Returns the site's report of its workloads; `nil` if it is not connected, is busy, or does not respond in time.
    public func workloads(at cluster: ObjectKey) async throws -> JSONValue? {
        try await response(to: ["workloads": true], from: cluster)?["workloads"]
    }

    private func response(to message: JSONValue, from cluster: ObjectKey) async throws -> JSONValue? {
        guard isConnected(cluster) else { return nil }
        // With the time, a response to an earlier run of the hub cannot match.
        let id = "\(time.now.rfc3339)/\(count.add(1, ordering: .relaxed).newValue)"
        var body = message
        body["id"] = .string(id)
        let request = Request(id: id, body: body.encoded)
        let arrival = update(cluster) { site -> Signal? in
            guard site.requests.count < Self.openLimit else { return nil }
            site.requests.append(request)
            defer { site.arrival = Signal() }
            return site.arrival
        }
        guard let arrival else { return nil }
        defer { update(cluster) { $0.requests.removeAll { $0.id == id } } }
        arrival.send()
        let response = try await time.result(within: Self.timeout) { await request.response.next() }
        return response.flatMap { try? JSONValue(parsing: $0) }
    }

    /// Whether the site waits for objects, or is working on some.
    func isConnected(_ cluster: ObjectKey) -> Bool { sites.withLock { $0[cluster] != nil } }

    /// Delivers a site's response, if `message` is one, and waits for its next request.
    ///
    /// - Returns: `nil` if the task is cancelled.
    func exchange(_ message: JSONValue, with cluster: ObjectKey) async -> [UInt8]? {
        // The site listens again before its verdicts arrive, so that it is connected for the caller's next dry run.
        let answered = update(cluster) { site -> Request? in
            site.listeners += 1
            return site.requests.first { $0.id == message["id"]?.stringValue }
        }
        defer { update(cluster) { $0.listeners -= 1 } }
        _ = await answered?.response.send(message.encoded)
        while !Task.isCancelled {
            let (body, arrival) = update(cluster) { site -> ([UInt8]?, Signal) in
                guard let index = site.requests.firstIndex(where: { $0.body != nil }) else {
                    return (nil, site.arrival)
                }
                return (site.requests[index].body.take(), site.arrival)
            }
            if let body { return body }
            await arrival.wait()
        }
        return nil
    }

    private func update<Value: Sendable>(_ cluster: ObjectKey, _ change: (inout Site) -> Value) -> Value {
        sites.withLock { sites in
            var site = sites[cluster] ?? Site()
            let value = change(&site)
            sites[cluster] = site.listeners == 0 && site.requests.isEmpty ? nil : site
            return value
        }
    }
}

extension TimeSource {
    /// Returns the result of `operation`; `nil` if it takes longer than `timeout`.
    func result(
        within timeout: Duration, of operation: @escaping @Sendable () async throws -> [UInt8]?
    ) async throws -> [UInt8]? {
        try await firstResult(of: [
            operation,
            {
                try await self.sleep(for: timeout)
                return nil
            },
        ])
    }
}
