import ControlLoop
public import CorbelAPI
public import Effects
public import Logging
public import ResourceClient

/// Shows users the errors of a background loop at the objects that have caused them, as Warning Events.
///
/// A loop that can write an object's status uses a condition instead. This is for the failure of that very write, and
/// for kinds without conditions.
public struct ObjectErrors: Sendable {
    private let events: EventRecorder
    private let logger: Logger

    /// - Parameter component: The source of the Events, such as `corbel-forecast`.
    public init(of component: String, client: any ResourceClient, time: any TimeSource, logger: Logger) {
        events = EventRecorder(client: client, component: component, time: time)
        self.logger = logger
    }

    /// Does a loop's work for one object, and reports any error, so that the loop continues with the other objects.
    ///
    /// - Parameter purpose: What the work does, such as `check the archive`.
    /// - Throws: Only `CancellationError`.
    public func isolating(_ object: some Resource, to purpose: String, _ work: () async throws -> Void) async throws {
        do {
            try await work()
        } catch {
            try Task.checkCancellation()
            await report(error, about: object, failedTo: purpose)
        }
    }

    /// Logs an error, and records it as an Event unless a concurrent change has caused it.
    public func report(_ error: any Error, about object: some Resource, failedTo purpose: String) async {
        let status = error as? StatusError
        let isExpected = status?.reason == .conflict
        logger.log(
            level: isExpected ? .debug : .warning, "cannot process an object",
            metadata: ["object": "\(object.key)", "task": "\(purpose)", "error": "\(error)"])
        guard !isExpected else { return }
        // Other errors may name the hub's files and addresses, which are not for tenants.
        let detail = status.flatMap { $0.reason == .internalError ? nil : $0.message } ?? "see the hub's log"
        let message = "cannot \(purpose): \(detail.prefix(1000))"
        await events.record(EventDraft(about: object, .warning, reason: "ProcessingFailed", message: message))
    }
}
