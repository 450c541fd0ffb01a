import APIMachinery
public import ControlLoop
public import CorbelAPI
public import Effects
public import Logging
public import ResourceClient
import Synchronization

/// Runs the reconcilers of the hub or of one site: lists and watches what they read, sends their mutations, and reports
/// the outcomes to them.
///
/// It makes no decisions. `ControllerStateMachine`, a pure state machine, makes all of them, and this is its
/// asynchronous shell. All events pass through one inbox, so the machine sees them in a single order. Events that
/// arrive while it decides are passed to it together.
public struct ControllerRunner: Sendable {
    private let client: any ResourceClient
    private let reconcilers: [any Reconciler]
    private let time: any TimeSource
    private let random: any RandomSource
    private let events: EventRecorder
    private let logger: Logger
    private let unwatched: (@Sendable (Snapshot) -> Set<ObjectQuery>)?
    private let keepsManagedFields: Bool
    private let wakes: AsyncStream<ObjectKey>?
    private let layerContent: (@Sendable (BlobReference) async throws -> [UInt8])?

    /// - Parameters:
    ///   - name: The component that events name as their source, and as the owner of their fields.
    ///   - unwatched: Returns the objects that the reconcilers currently need although they do not watch their kinds.
    ///     The runner polls them for `Snapshot.polled`, which wakes no reconciler.
    ///   - wakes: Primary objects to reconcile again, because something outside the API server has changed.
    ///   - keepsManagedFields: Whether the cache keeps `metadata.managedFields`, which can be half of an object. An
    ///     update without them leaves them as they are.
    ///   - layerContent: Loads a blob that a reconciler needs. After an error, it is called again with a backoff.
    public init(
        client: any ResourceClient, reconcilers: [any Reconciler], time: any TimeSource, random: any RandomSource,
        name: String, logger: Logger, reading unwatched: (@Sendable (Snapshot) -> Set<ObjectQuery>)? = nil,
        wakes: AsyncStream<ObjectKey>? = nil, keepsManagedFields: Bool = true,
        layerContent: (@Sendable (BlobReference) async throws -> [UInt8])? = nil
    ) {
        self.client = client
        self.reconcilers = reconcilers
        self.time = time
        self.random = random
        self.logger = logger
        self.unwatched = unwatched
        self.wakes = wakes
        self.keepsManagedFields = keepsManagedFields
        self.layerContent = layerContent
        events = EventRecorder(client: client, component: name, time: time)
    }

    /// Runs until it is cancelled, or until an action fails with an error that is not a response of the server.
    public func run() async throws {
        let inbox = EventInbox()
        var machine = ControllerStateMachine(reconcilers: reconcilers)
        let performer = self.performer(reportingTo: inbox)
        let perform: @Sendable (ControllerStateMachine.Action, Logger.Metadata) async throws -> Void = {
            action, metadata in
            do {
                try await performer.logging(metadata).perform(action)
            } catch {
                // An error cancels the group's children, but not the loop that waits for their events.
                inbox.close()
                throw error
            }
        }
        let needed = Mutex<Set<ObjectQuery>>([])
        let queries: @Sendable () -> Set<ObjectQuery> = { needed.withLock { $0 } }
        try await withThrowingDiscardingTaskGroup { group in
            var alarm = Alarm()
            if unwatched != nil {
                group.addTask {
                    defer { inbox.close() }
                    try await performer.poll(queries)
                }
            }
            if let wakes {
                group.addTask { for await key in wakes { inbox.add(.woken(key)) } }
            }
            for action in machine.start() { group.addTask { try await perform(action, [:]) } }
            for await _ in inbox.wakeups {
                let events = inbox.drain()
                if events.contains(where: \.isTick) { alarm.clear() }
                let actions = machine.handle(
                    events, now: time.moment, wallClock: time.now, random: random.fraction())
                for action in actions {
                    // In a task of its own, this could overtake a later list of the same kind.
                    if case .unwatch(let kind) = action {
                        performer.unwatch(kind)
                        continue
                    }
                    let metadata = action.logMetadata(in: machine.cache.snapshot)
                    group.addTask { try await perform(action, metadata) }
                }
                if let unwatched {
                    let wanted = unwatched(machine.cache.snapshot)
                    needed.withLock { $0 = wanted }
                }
                if let delay = alarm.set(to: machine.nextWake(now: time.moment), now: time.moment) {
                    group.addTask {
                        try await time.sleep(for: delay)
                        inbox.add(.tick)
                    }
                }
                // While events keep arriving, the loop would never leave its thread to requests.
                await Task.yield()
            }
            group.cancelAll()
        }
    }

    private func performer(reportingTo inbox: EventInbox) -> ActionPerformer {
        var performer = ActionPerformer(
            client: client, time: time, random: random, events: events, logger: logger, report: { inbox.add($0) })
        performer.loadBlob = layerContent
        performer.keepsManagedFields = keepsManagedFields
        return performer
    }
}

/// The events that have not been handled yet.
private final class EventInbox: Sendable {
    private let events = Mutex<[ControllerStateMachine.Event]>([])
    private let continuation: AsyncStream<Void>.Continuation
    /// Signals that there are events, once for any number of them.
    let wakeups: AsyncStream<Void>

    init() { (wakeups, continuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1)) }

    func add(_ event: ControllerStateMachine.Event) {
        events.withLock { $0.append(event) }
        continuation.yield()
    }

    func drain() -> [ControllerStateMachine.Event] {
        events.withLock { held in
            defer { held = [] }
            return held
        }
    }

    func close() { continuation.finish() }
}

/// The time of the next tick. A new sleeper is started only if it wakes before the one that is already waiting, so
/// that few of them sleep at once. An extra tick does no harm.
private struct Alarm {
    private var due: Timestamp?

    mutating func clear() { due = nil }

    /// Returns how long a new sleeper has to sleep, or `nil` if none is needed.
    mutating func set(to wake: Timestamp?, now: Timestamp) -> Duration? {
        guard let wake else { return nil }
        if let due, due <= wake { return nil }
        due = wake
        return max(.zero, wake - now)
    }
}

extension ControllerStateMachine.Event {
    fileprivate var isTick: Bool {
        if case .tick = self { true } else { false }
    }
}

extension TimeSource {
    /// The uptime as a timestamp, for state machines that need monotonic time.
    var moment: Timestamp { Timestamp(microseconds: 0) + uptime }
}
