import Alerts
import CorbelAPI
public import Effects
public import Logging
public import ResourceClient
import Synchronization

/// Delivers the notifications of all AlertLogs to the AlertReceivers of their projects. Only the leading hub runs it.
public final class Notifier: Sendable {
    let client: any ResourceClient
    public let sender: CurlSender
    let time: any TimeSource
    let logger: Logger
    private let schedule = Mutex(DeliverySchedule())

    public init(client: any ResourceClient, sender: CurlSender, time: any TimeSource, logger: Logger) {
        self.client = client
        self.sender = sender
        self.time = time
        self.logger = logger
    }

    /// Runs until it is cancelled.
    public func run() async throws {
        schedule.withLock { $0 = DeliverySchedule() }
        try await runTogether([
            { try await self.follow(AlertLog.groupKind) }, { try await self.follow(AlertReceiver.groupKind) },
            { try await self.startJobs() },
        ])
    }

    /// Returns the UIDs of a project's receivers.
    func receiverUIDs(in namespace: String) -> [String] { schedule.withLock { $0.receivers(in: namespace) }.map(\.uid) }

    private func follow(_ kind: GroupKind) async throws {
        try await Reflector(client: client, time: time, logger: logger).listAndWatch(kind) { objects in
            schedule.withLock { $0.replace(kind, with: objects, now: time.now) }
        } change: { object, isDeleted in
            schedule.withLock { $0.observe(object, isDeleted: isDeleted, now: time.now) }
        }
    }

    private func startJobs() async throws {
        try await withThrowingDiscardingTaskGroup { group in
            while !Task.isCancelled {
                for job in schedule.withLock({ $0.start(now: time.now, uptime: time.uptime) }) {
                    group.addTask { await self.perform(job) }
                }
                try await time.sleep(for: .seconds(1))
            }
        }
    }

    private func perform(_ job: DeliverySchedule.Job) async {
        var hasFailed = true
        do {
            var delivery = try await Delivery(job, by: self)
            hasFailed = try await !delivery.run()
        } catch {
            if !Task.isCancelled {
                logger.warning("delivery failed", metadata: ["receiver": "\(job.receiver.key)", "error": "\(error)"])
            }
        }
        schedule.withLock { $0.finish(job, hasFailed: hasFailed, uptime: time.uptime) }
    }
}
