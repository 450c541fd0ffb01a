import CorbelAPI
import Effects
import ResourceClient
import Synchronization

/// Adds the traffic of hosts to the Timelines of their clusters. Each hub adds that of its own connections.
///
/// An idle fleet must cause few writes, so the bytes of a host are written once they are many or old. A hub that stops
/// loses the rest.
public final class TrafficRecorder: Sendable {
    private struct Unwritten {
        var sent = 0
        var received = 0
        /// The uptime of the first byte.
        let since: Duration
    }

    private static let interval = Duration.seconds(60)
    private static let byteLimit = 1_000_000
    private static let ageLimit = Duration.seconds(6 * 3600)
    /// The most hosts that are written in one interval. Those that have connected together are due together.
    private static let hostLimit = 500

    private let timeline: TimelineWriter
    /// By the user names of hosts.
    private let hosts = Mutex<[String: Unwritten]>([:])

    public init(timeline: TimelineWriter) { self.timeline = timeline }

    /// Counts the bytes that the hub has sent to a host, and received from it.
    public func record(user: String, sent: Int, received: Int) {
        hosts.withLock { hosts in
            var unwritten = hosts[user] ?? Unwritten(since: timeline.time.uptime)
            unwritten.sent += sent
            unwritten.received += received
            hosts[user] = unwritten
        }
    }

    /// Runs until it is cancelled.
    public func run() async throws {
        while true {
            try await timeline.time.sleep(for: Self.interval)
            await writeDue()
        }
    }

    func writeDue() async {
        let now = timeline.time.uptime
        let due = hosts.withLock { hosts in
            hosts.filter { $1.sent + $1.received >= Self.byteLimit || now - $1.since >= Self.ageLimit }
        }
        for (user, bytes) in due.sorted(by: { $0.value.since < $1.value.since }).prefix(Self.hostLimit) {
            await timeline.logging {
                try await write(bytes, of: user)
                hosts.withLock { hosts in
                    guard let all = hosts[user] else { return }
                    let rest = Unwritten(
                        sent: all.sent - bytes.sent, received: all.received - bytes.received, since: now)
                    hosts[user] = rest.sent + rest.received > 0 ? rest : nil
                }
            }
        }
    }

    /// The traffic of a host that is in no cluster is dropped.
    private func write(_ bytes: Unwritten, of user: String) async throws {
        guard let host = EdgeHost.key(userName: user), let key = try await timeline.cluster(of: host),
            let cluster = try await timeline.client.find(key), !cluster.isDeleting
        else { return }
        try await timeline.change(Timeline.self, of: cluster) {
            $0.traffic = $0.traffic.adding(
                downloaded: Int64(bytes.sent), uploaded: Int64(bytes.received), now: timeline.time.now)
        }
    }
}
