import APIMachinery
import Components
import CorbelAPI
import Effects
import Logging
import ResourceClient

/// Deletes events an hour after they were last written, as Kubernetes does by default (`--event-ttl`). Each
/// repetition of an event writes it again.
struct EventCleaner: Sendable {
    private static let interval = Duration.seconds(600)
    private static let timeToLive = Duration.seconds(3600)

    let client: any ResourceClient
    let time: any TimeSource
    let logger: Logger
    /// How many events are in memory at a time.
    var pageSize = 500
    /// The maximum number of deletions per pass, so that a large backlog does not starve the hub's other work.
    var passLimit = 10_000

    /// Runs until it is cancelled.
    func run() async throws {
        try await runPeriodically(to: "delete old events", every: Self.interval, time: time, logger: logger, pass)
    }

    /// Deletes up to `passLimit` expired events.
    func pass() async throws {
        var options = ListOptions()
        options.limit = pageSize
        var remaining = passLimit
        repeat {
            let page = try await client.list(Event.groupKind, options)
            let expired = page.items.filter { Self.isExpired($0, at: time.now) }.prefix(remaining)
            for event in expired { try await delete(event) }
            remaining -= expired.count
            options.continueToken = page.continueToken
        } while !options.continueToken.isEmpty && remaining > 0
    }

    /// Deletes the event unless it has changed since it was listed.
    private func delete(_ event: Unstructured) async throws {
        var options = DeleteOptions()
        options.preconditions = Preconditions(uid: event.uid, resourceVersion: event.resourceVersion)
        do {
            try await client.delete(event.key, options)
        } catch let error as StatusError where !error.isTransient {
            logger.debug("cannot delete an event", metadata: ["event": "\(event.key)", "error": "\(error)"])
        }
    }

    /// Whether the event was last written more than `timeToLive` ago, by the hub's clock. The event's own timestamps
    /// come from its reporter, whose clock may be years ahead.
    static func isExpired(_ event: Unstructured, at now: Timestamp) -> Bool {
        let writes = (event.json["metadata", "managedFields"]?.arrayValue ?? []).map {
            $0["time"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        }
        guard let last = (writes + [event.creationTimestamp]).compactMap(\.self).max() else { return false }
        return now - last > timeToLive
    }
}
