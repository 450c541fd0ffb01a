import APIMachinery
import Alerts
import CorbelAPI
import Effects
import ResourceClient

/// One job of the ``Notifier``: sends a receiver what is due, and records how far it got.
struct Delivery {
    /// After this time, other receivers get their turn.
    private static let turn = Duration.seconds(30)
    /// The number of clusters whose alerts are repeated to Alertmanager in one request.
    private static let batchSize = 100
    private static let writeAttempts = 300

    private let job: DeliverySchedule.Job
    private let notifier: Notifier
    private var receiver: AlertReceiver
    private var sentCount = 0

    private var client: any ResourceClient { notifier.client }
    private var time: any TimeSource { notifier.time }

    init(_ job: DeliverySchedule.Job, by notifier: Notifier) async throws {
        self.job = job
        self.notifier = notifier
        receiver = AlertReceiver(try await notifier.client.get(job.receiver.key))
    }

    /// Returns whether the receiver has accepted everything that it was sent.
    mutating func run() async throws -> Bool {
        let stored = receiver
        var failure: String?
        do {
            if receiver.awaitsTest { try await test() }
            try await refresh(job.refreshedLogs ?? [])
            let end = time.uptime + Self.turn
            for name in job.logs where time.uptime < end { try await deliver(name, until: end) }
        } catch let error as DeliveryError {
            failure = error.message
            setReady(failure: failure)
        }
        receiver.pendingCount = failure == nil ? 0 : max(job.pendingCount - sentCount, 0)
        if receiver != stored { try await write(MergePatch.make(from: stored.json, to: receiver.json), to: stored.key) }
        return failure == nil
    }

    private mutating func test() async throws {
        receiver.completedTest = receiver.testRequest
        receiver.testFailure = nil
        do {
            try await send([OutgoingNotification(testing: receiver, now: time.now)])
            receiver.lastDeliveryTime = time.now
        } catch let error as DeliveryError {
            receiver.testFailure = error.message
            throw error
        }
    }

    private mutating func refresh(_ names: [String]) async throws {
        for start in stride(from: 0, to: names.count, by: Self.batchSize) {
            let batch = Array(names[start...].prefix(Self.batchSize))
            var alerts: [OutgoingNotification] = []
            for log in try await client.find(AlertLog.self, namespace: receiver.namespace, names: batch) {
                alerts += receiver.firingAlerts(in: log).map { OutgoingNotification($0, of: log) }
            }
            if !alerts.isEmpty { try await send(alerts) }
        }
    }

    /// Sends the notifications of one log, and records each there before it sends the next.
    ///
    /// - Parameter end: The uptime from which the rest is left to the receiver's next turn.
    private mutating func deliver(_ name: String, until end: Duration) async throws {
        guard let log = try await client.find(AlertLog.self, namespace: receiver.namespace, name: name) else { return }
        let existing = notifier.receiverUIDs(in: log.namespace)
        var positions: JSONValue = [:]
        for uid in log.delivered.keys where !existing.contains(uid) { positions[uid] = JSONValue.null }
        for notification in receiver.notifications(dueFrom: log, now: time.now) where time.uptime < end {
            try await send([OutgoingNotification(notification, of: log)])
            sentCount += 1
            receiver.lastDeliveryTime = time.now
            positions[receiver.uid] = JSONValue(notification.sequence)
            try await write(["status": ["delivered": positions]], to: log.key)
        }
    }

    private mutating func send(_ notifications: [OutgoingNotification]) async throws {
        let secret = try await client.credentials(named: receiver.secretName, in: receiver.namespace)
        let request = try CurlRequest(notifications, to: receiver, secret: secret, now: time.now)
        try await notifier.sender.send(request, for: receiver.uid, trusting: receiver.caBundle)
        setReady(failure: nil)
    }

    private mutating func setReady(failure: String?) {
        let ready = Condition(
            .ready, Condition.Status(failure == nil), reason: failure == nil ? .ready : .notReady,
            message: failure ?? "", observedGeneration: receiver.generation)
        receiver.observedGeneration = receiver.generation
        receiver.set(ready, now: time.now)
    }

    /// Patches a status, and keeps trying: what is not recorded is sent again.
    private func write(_ patch: JSONValue, to key: ObjectKey) async throws {
        let options = WriteOptions(fieldManager: "corbel-notifier")
        for attempt in 1...Self.writeAttempts {
            do {
                _ = try await client.patch(key, .merge, patch, subresource: .status, options)
                return
            } catch let error as StatusError where error.reason != .notFound && attempt < Self.writeAttempts {
                try await time.sleep(for: .seconds(1))
            }
        }
    }
}
