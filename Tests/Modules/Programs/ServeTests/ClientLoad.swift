import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import ResourceClient
import Testing

/// Clients that write and watch all the time. Like stock clients, they retry only requests that got no response.
actor ClientLoad {
    /// How long a request is retried. On a busy machine, an etcd election takes a few seconds, and a request times out
    /// after 30 s.
    private static let retryLimit = Duration.seconds(120)
    private static let writers = 6

    private let client: KubeClient
    private let watch = ResumedWatch()
    private var written: Set<String> = []
    private var isStopped = false

    init(_ client: KubeClient) { self.client = client }

    /// Runs the clients until `body` returns.
    func run(while body: @escaping @Sendable () async throws -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                do {
                    try await self.follow()
                } catch  where Task.isCancelled {
                    return  // The next watch continues from here.
                }
            }
            group.addTask {
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for writer in 0..<Self.writers { group.addTask { try await self.write(as: writer) } }
                    group.addTask {
                        try await body()
                        await self.stop()
                    }
                    try await group.waitForAll()
                }
            }
            try await group.next()
            group.cancelAll()
        }
    }

    /// Returns once 200 more writes have been acknowledged.
    nonisolated func waitForWrites() async throws {
        let count = await acknowledged + 200
        _ = try await eventually("200 more writes are acknowledged") { await acknowledged >= count ? true : nil }
    }

    private var acknowledged: Int { written.count }

    /// Expects every acknowledged write to be stored, and the watch to have seen each change once and in order.
    func check() async throws {
        try await watch.catchUp(client)
        let stored = Set(try await client.list(ConfigMap.self, namespace: "default").map(\.name))
        let lost = written.subtracting(stored)
        #expect(lost.isEmpty, "\(lost.count) of \(written.count) writes are lost")
        let seen = await watch.present
        #expect((seen == stored) == true, "the watch saw \(seen.count) objects, and \(stored.count) are there")
    }

    private func stop() { isStopped = true }

    private func write(as writer: Int) async throws {
        var number = 0
        while !isStopped {
            let name = "w\(writer)-\(number)"
            let start = SystemClock().uptime
            try await retrying(since: start) {
                do {
                    _ = try await client.create(ConfigMap(namespace: "default", name: name), by: "test")
                } catch let error as StatusError where error.reason == .alreadyExists {
                    // An earlier attempt succeeded, but its response was lost. No other writer uses this name.
                }
            }
            written.insert(name)
            number += 1
        }
    }

    private func follow() async throws {
        while true {
            let events = try await retrying(since: SystemClock().uptime) { try await watch.open(client) }
            do {
                try await watch.follow(events)
            } catch let error as StatusError where error.isTransient && !Task.isCancelled {
                // The next watch continues from here.
            }
        }
    }

    private func retrying<Value: Sendable>(
        since start: Duration, _ request: () async throws -> Value
    ) async throws -> Value {
        while true {
            do {
                return try await request()
            } catch let error as StatusError where error.isTransient && SystemClock().uptime - start < Self.retryLimit {
                try await SystemClock().sleep(for: .milliseconds(200))
            }
        }
    }
}
