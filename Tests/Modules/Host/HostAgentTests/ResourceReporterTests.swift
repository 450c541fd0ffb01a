import CorbelAPI
import TestSupport
import Testing

@testable import HostAgent

@Suite("Reading the usage of CPU, memory and disk", .timeLimit(.minutes(1)))
struct ResourceReporterTests {
    /// Returns what a host reports after five minutes, in each of which its processors have worked for `busy` of 100
    /// ticks.
    private func usage(files: [String: String], busy: Int) async throws -> JSONValue? {
        let host = try TestHost(files: files)
        let (reports, feed) = AsyncStream.makeStream(of: ResourceUsage.self)
        let reporter = ResourceReporter(effects: host.effects, dataDirectory: "/var/lib/corbel") { feed.yield($0) }
        // The time before the agent started counts as the first minute.
        func work(until minute: Int) async throws {
            let line = "cpu  \(busy * minute) 0 0 \((90 - busy) * minute) \(10 * minute) 0 0 0 0 0\ncpu0 1 2 3\n"
            try await host.files.writeDurably("/proc/stat", Array(line.utf8), mode: 0o444)
        }
        try await work(until: 1)
        let task = Task { try await host.run([reporter]) }
        defer { task.cancel() }
        var received = reports.makeAsyncIterator()
        #expect(await received.next()?.cpu == nil, "one sample may be a peak")
        for minute in 2...5 {
            try await work(until: minute)
            await host.time.advance(by: .seconds(60))
        }
        for _ in 2...4 { #expect(await received.next()?.cpu == nil) }
        return await received.next()?.json
    }

    @Test("I/O wait counts as idle, and reclaimable memory as free")
    func excludesIOWaitAndCaches() async throws {
        let memory = "MemTotal:        1000 kB\nMemFree:           10 kB\nMemAvailable:     250 kB\n"
        #expect(
            try await usage(files: ["/proc/meminfo": memory], busy: 62) == ["cpu": 60, "memory": 70, "disk": 70])
    }

    @Test("What cannot be read is not reported")
    func omitsUnreadableResources() async throws {
        #expect(try await usage(files: [:], busy: 0) == ["cpu": 0, "disk": 70])
    }
}
