import APIMachinery
import CorbelAPI
import Effects
import Logging
import ResourceClient

/// Deletes events an hour after they were last written, as Kubernetes does by default (`--event-ttl`). Each
/// repetition of an event writes it again.
struct EventCleaner: Sendable {
    private static let interval = Duration.seconds(600)
    private static let limit = Duration.seconds(3600)

    let client: any ResourceClient
    let time: any TimeSource
    let logger: Logger
    /// How many events are in memory at a time.
    var pageSize = 500
    /// How many events one round deletes at most: a hub that has gathered them for years has other work too.
    var roundLimit = 10_000

    /// Runs until it is cancelled.
    func run() async throws {
        try await runPeriodically(to: "delete old events", every: Self.interval, time: time, logger: logger, pass)
    }

    /// Runs one round.
    func pass() async throws {
        var options = ListOptions()
        options.limit = pageSize
        var left = roundLimit
        repeat {
            let page = try await client.list(Event.groupKind, options)
            let over = page.items.filter { Self.isExpired($0, at: time.now) }.prefix(left)
            for event in over { try await delete(event) }
            left -= over.count
            options.continueToken = page.continueToken
        } while !options.continueToken.isEmpty && left > 0
    }

    /// Deletes the event in the version that was checked: one that has repeated since then stays.
    private func delete(_ event: Unstructured) async throws {
        var options = DeleteOptions()
        options.preconditions = Preconditions(uid: event.uid, resourceVersion: event.resourceVersion)
        do {
            try await client.delete(event.key, options)
        } catch let error as StatusError where !error.isTransient {
            logger.debug("cannot delete the event \(event.key) yet: \(error.message)")
        }
    }

    /// Whether the last write of an event was more than an hour ago, by the hub's own clock. The times in the
    /// event come from its author, and may lie years ahead.
    static func isExpired(_ event: Unstructured, at now: Timestamp) -> Bool {
        let writes = (event.json["metadata", "managedFields"]?.arrayValue ?? []).map {
            $0["time"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        }
        guard let last = (writes + [event.creationTimestamp]).compactMap(\.self).max() else { return false }
        return now - last > limit
    }
}
