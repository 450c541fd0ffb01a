import APIMachinery
import Alerts
import ControllerRuntime
import CorbelAPI
import Effects
import FleetRollouts
import Logging
import Notifications
import ResourceClient
import Synchronization

/// Evaluates the queries of FleetRollouts, and writes the results to their status. Only the leading hub runs it.
final class HaltQueryService: Sendable {
    private static let concurrencyLimit = 32

    private let client: any ResourceClient
    private let sender: CurlSender
    private let time: any TimeSource
    private let logger: Logger
    private let rollouts = Mutex<[ObjectKey: FleetRollout]>([:])
    /// A project has one query in flight at a time, so that its slow server does not hold up other projects.
    private let busyProjects = Mutex<Set<String>>([])

    init(client: any ResourceClient, sender: CurlSender, time: any TimeSource, logger: Logger) {
        self.client = client
        self.sender = sender
        self.time = time
        self.logger = logger
    }

    /// Runs until it is cancelled.
    func run() async throws {
        try await runTogether([{ try await self.follow() }, { try await self.startEvaluations() }])
    }

    private func follow() async throws {
        try await Reflector(client: client, time: time, logger: logger).listAndWatch(FleetRollout.groupKind) {
            objects in
            let all = Dictionary(objects.map { ($0.key, FleetRollout($0)) }) { _, last in last }
            rollouts.withLock { $0 = all }
        } change: { object, isDeleted in
            rollouts.withLock { $0[object.key] = isDeleted ? nil : FleetRollout(object) }
        }
    }

    private func startEvaluations() async throws {
        try await withThrowingDiscardingTaskGroup { group in
            while !Task.isCancelled {
                for rollout in due(at: time.now) where claim(rollout.namespace) {
                    group.addTask { await self.evaluate(rollout) }
                }
                try await time.sleep(for: .seconds(1))
            }
        }
    }

    /// Returns the rollouts whose query is due, the most overdue first.
    private func due(at now: Timestamp) -> [FleetRollout] {
        let all = rollouts.withLock { Array($0.values) }
        let timed = all.compactMap { rollout in rollout.nextEvaluation(now: now).map { (time: $0, rollout: rollout) } }
        return timed.filter { $0.time <= now }.sorted { $0.time < $1.time }.map { $0.rollout }
    }

    private func claim(_ project: String) -> Bool {
        busyProjects.withLock { busy in
            guard busy.count < Self.concurrencyLimit else { return false }
            return busy.insert(project).inserted
        }
    }

    private func evaluate(_ cached: FleetRollout) async {
        defer { _ = busyProjects.withLock { $0.remove(cached.namespace) } }
        do {
            // The watch may lack a failure that was just written, which must not be replaced.
            let rollout = FleetRollout(try await client.get(cached.key))
            guard rollout.nextEvaluation(now: time.now) != nil, let query = rollout.haltQuery else { return }
            let result = try await evaluation(of: query, in: rollout)
            var patch = FleetRollout(json: [:])
            patch.uid = rollout.uid
            patch.queryResult = result
            let options = WriteOptions(fieldManager: "corbel-halt-query")
            _ = try await client.patch(rollout.key, .merge, patch.json, subresource: .status, options)
        } catch {
            guard !Task.isCancelled else { return }
            await ObjectErrors(of: "corbel-halt-query", client: client, time: time, logger: logger)
                .report(error, about: cached, failedTo: "evaluate the query")
        }
    }

    private func evaluation(of query: HaltQuery, in rollout: FleetRollout) async throws -> HaltQuery.Evaluation {
        var result = HaltQuery.Evaluation()
        result.time = time.now
        result.generation = rollout.generation
        do {
            let secret = try await client.credentials(named: query.secretName, in: rollout.namespace)
            let request = try CurlRequest(query, secret: secret)
            let body = try await sender.send(request, for: rollout.uid, trusting: query.caBundle)
            let (verdict, message) = HaltQuery.verdict(on: body)
            result.verdict = verdict
            result.message = message
        } catch let error as DeliveryError {
            result.verdict = .unknown
            result.message = error.message
        }
        return result
    }
}
