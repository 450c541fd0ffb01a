import ControlLoop
import ControllerRuntime
import CorbelAPI
import Effects
import Logging
import ResourceClient
import Synchronization
import TestSupport
import Testing

@Suite("ControllerRunner", .timeLimit(.minutes(1)))
struct ControllerRunnerTests {
    /// Copies `source` to `copy`.
    private struct Copying: Reconciler {
        var name: String { "copying" }
        var primary: GroupKind { ConfigMap.groupKind }
        var watches: [WatchedKind] { [] }

        func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
            guard let map: ConfigMap = snapshot.get(ConfigMap.self, namespace: key.namespace, name: key.name),
                let source = map.data["source"], map.data["copy"] != source
            else { return .done }
            var changed = map
            changed.data["copy"] = source
            return Outcome([
                .update(Unstructured(changed)),
                .event(EventDraft(about: map, reason: "Copied", message: "the source has changed")),
            ])
        }
    }

    /// Applies the manifest `applied` for the object `map`.
    private struct Applying: Reconciler {
        var name: String { "applying" }
        var primary: GroupKind { ConfigMap.groupKind }
        var watches: [WatchedKind] { [] }

        func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
            let manifest = Unstructured(ConfigMap(namespace: "default", name: "applied"))
            guard key.name == "map", snapshot[manifest.key] == nil else { return .done }
            return Outcome([.applyManifest(manifest, fieldManager: "test")])
        }
    }

    /// Copies the labels of the Secret `source`, whose kind it does not watch.
    private struct Polling: Reconciler {
        static let source = ObjectQuery(Secret.key(namespace: "default", name: "source"))

        var name: String { "polling" }
        var primary: GroupKind { ConfigMap.groupKind }
        var watches: [WatchedKind] { [] }

        func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
            guard var map: ConfigMap = snapshot.get(ConfigMap.self, namespace: key.namespace, name: key.name) else {
                return .done
            }
            let before = map
            let source = try? snapshot.polled(Self.source)?.get().first
            map.data["copy"] = source?.labels.keys.sorted().joined(separator: " ") ?? "missing"
            return Outcome(map == before ? [] : [.update(Unstructured(map))], requeueAfter: .seconds(10))
        }
    }

    /// The uptimes at which something happened.
    private final class Moments: Sendable {
        let all = Mutex<[Duration]>([])

        /// The time from each moment to the next.
        var pauses: [Duration] {
            let moments = all.withLock { $0 }
            return zip(moments, moments.dropFirst()).map { $1 - $0 }
        }
    }

    private let time = ManualClock()

    private func runner(
        _ client: any ResourceClient, _ reconciler: any Reconciler = Copying(), logger: Logger = quiet
    ) -> ControllerRunner {
        ControllerRunner(
            client: client, reconcilers: [reconciler], time: time, random: CountedRandom(), name: "test",
            logger: logger)
    }

    /// Runs a runner while `body` runs.
    private func running(
        _ client: FaultyClient, _ reconciler: any Reconciler = Copying(), logger: Logger = quiet,
        _ body: () async throws -> Void
    ) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            let runner = runner(client, reconciler, logger: logger)
            group.addTask { try await runner.run() }
            try await body()
            group.cancelAll()
        }
    }

    private func store(_ text: String, as name: String = "map", of client: any ResourceClient) async throws {
        var map = ConfigMap(namespace: "default", name: name)
        map.data = ["source": text]
        _ = try await client.create(map, by: "test")
    }

    private func copy(_ client: any ResourceClient, _ name: String = "map") async throws -> String? {
        try await client.find(ConfigMap.self, namespace: "default", name: name)?.data["copy"]
    }

    @Test("Existing objects are listed, new ones are watched, and changes and events are written")
    func listsWatchesAndWrites() async throws {
        let client = try await FaultyClient(time: time)
        try await store("old", as: "first", of: client)
        try await running(client) {
            try await until { try await copy(client, "first") == "old" }
            try await store("new", as: "second", of: client)
            try await until { try await copy(client, "second") == "new" }
            try await until { try await client.list(Event.self, namespace: "default").count == 2 }
            // `kubectl events --for` selects events by this field.
            let events = try await client.list(Event.self, namespace: "default")
            #expect(events.allSatisfy { $0.json["involvedObject", "apiVersion"] == "v1" })
        }
    }

    @Test("A kind with many objects is listed page by page")
    func paginatesLists() async throws {
        let client = try await FaultyClient(time: time)
        for number in 0..<500 {
            _ = try await client.create(ConfigMap(namespace: "default", name: "map-\(number)"), by: "test")
        }
        try await store("yes", as: "zebra", of: client)
        let lists = Mutex(0)
        client.fail { verb, kind in
            if verb == "list", kind == "ConfigMap" { lists.withLock { $0 += 1 } }
            return nil
        }
        try await running(client) {
            try await until {
                // So many objects are reconciled in several rounds.
                time.pass(.milliseconds(1))
                return try await copy(client, "zebra") == "yes"
            }
        }
        #expect(lists.withLock { $0 } == 2)
    }

    @Test("A server that does not respond is retried with growing delays until it does")
    func retriesLists() async throws {
        let client = try await FaultyClient(time: time)
        try await store("yes", of: client)
        let lists = Moments()
        client.fail { [time] verb, _ in
            guard verb == "list" else { return nil }
            lists.all.withLock { $0.append(time.uptime) }
            return StatusError(.serviceUnavailable, "not now")
        }
        try await running(client) {
            try await until {
                await time.advance(by: .milliseconds(10), withSleepers: 1)
                return lists.all.withLock { $0.count } >= 5
            }
            let pauses = lists.pauses
            #expect(zip(pauses, pauses.dropFirst()).allSatisfy { $0 < $1 }, "\(pauses)")
            #expect(try await copy(client) == nil)
            client.heal()
            try await until {
                time.pass(.seconds(60))
                return try await copy(client) == "yes"
            }
        }
    }

    @Test("A kind that is listed again because its watch is stalled is watched only once")
    func relistReplacesWatch() async throws {
        let client = try await FaultyClient(time: time)
        client.stallWatches()
        try await store("yes", of: client)
        try await running(client) {
            try await until {
                time.pass(.seconds(1))
                return client.stalledWatches.started >= 2
            }
            try await until {
                let watches = client.stalledWatches
                return watches.ended == watches.started - 1
            }
        }
    }

    @Test("After an expired watch, the kind is listed at once, and after further ones with growing delays")
    func backsOffLists() async throws {
        let client = try await FaultyClient(time: time)
        let lists = Moments()
        client.fail { [time] verb, _ in
            if verb == "list" { lists.all.withLock { $0.append(time.uptime) } }
            return verb == "watch" ? StatusError(.expired, "too old") : nil
        }
        try await running(client) {
            try await until {
                await time.advance(by: .milliseconds(10), withSleepers: 1)
                return lists.all.withLock { $0.count } >= 6
            }
        }
        let pauses = lists.pauses.prefix(5)
        #expect(pauses.first == .zero)
        #expect(zip(pauses, pauses.dropFirst()).allSatisfy { $0 < $1 }, "\(pauses)")
    }

    @Test("After a write without a response, the runner reads again and decides again")
    func readsAfterLostResponse() async throws {
        let client = try await FaultyClient(time: time)
        client.fail { verb, kind in
            verb == "update" && kind == "ConfigMap" ? StatusError(.timeout, "no response") : nil
        }
        try await running(client) {
            try await store("yes", of: client)
            for _ in 0..<3 { await time.advance(by: .seconds(60), withSleepers: 1) }
            client.heal()
            try await until {
                time.pass(.seconds(60))
                return try await copy(client) == "yes"
            }
        }
    }

    @Test("The refusal of a manifest is a warning once, and again for another cause")
    func warnsOncePerCause() async throws {
        let client = try await FaultyClient(time: time)
        let log = RecordedLog()
        try await store("yes", of: client)
        // Otherwise the runner may apply the manifest before the first refusal is set.
        client.fail { verb, _ in verb == "patch" ? StatusError(.forbidden, "not yet") : nil }
        try await running(client, Applying(), logger: Logger(label: "test") { _ in log }) {
            for (reason, cause) in [(StatusError.Reason.notFound, "no such kind"), (.forbidden, "not for you")] {
                client.fail { verb, _ in verb == "patch" ? StatusError(reason, cause) : nil }
                try await until {
                    time.pass(.seconds(60))
                    return log.lines(about: cause).count { $0.message == "write failed" } >= 3
                }
                let failures = log.lines(about: cause).filter { $0.message == "write failed" }
                #expect(failures.map(\.level).prefix(3) == [.warning, .debug, .debug])
            }
            client.heal()
            try await until {
                time.pass(.seconds(60))
                return try await client.find(ConfigMap.self, namespace: "default", name: "applied") != nil
            }
        }
    }

    @Test("The log of a refused manifest names the cluster and omits the values that the server quotes")
    func redactsRefusedManifest() async throws {
        let client = try await FaultyClient(time: time)
        let log = RecordedLog()
        var map = ConfigMap(namespace: "default", name: "map")
        map.labels[WellKnown.clusterName] = "shop"
        _ = try await client.create(map, by: "test")
        let message = #"Invalid value: {"password":"hunter2"}: field is immutable"#
        let error = StatusError(
            .invalid, "Job is invalid: spec.template: " + message,
            causes: [.init(reason: "FieldValueInvalid", message: message, field: "spec.template")])
        client.fail { verb, _ in verb == "patch" ? error : nil }
        try await running(client, Applying(), logger: Logger(label: "test") { _ in log }) {
            // The failed write is logged first, and then the wait.
            try await until { log.lines(about: "field is immutable").count >= 2 }
        }
        let warning = try #require(log.lines(about: "field is immutable").first)
        #expect(warning.level == .warning)
        #expect(warning.metadata["error"] == "spec.template: field is immutable")
        #expect(warning.metadata["cluster"] == "shop")
        #expect(log.lines(about: "hunter2").isEmpty)
    }

    @Test("Removing an object fails while a finalizer keeps it, and otherwise returns once it is gone")
    func removeWaitsForFinalizers() async throws {
        let client = try await FaultyClient(time: time)
        let writer = MutationWriter(client: client, manager: "test")
        var map = ConfigMap(namespace: "default", name: "held")
        map.finalizers = ["example.com/holds"]
        map = try await client.create(map, by: "test")
        let error = await #expect(throws: StatusError.self) { try await writer.write(.remove(map.key)) }
        #expect(error?.reason == .conflict)
        var released = try #require(try await client.find(ConfigMap.self, namespace: "default", name: "held"))
        released.finalizers = []
        _ = try await client.update(released, by: "test")
        try await writer.write(.remove(map.key))
        #expect(try await !client.exists(map.key))
    }

    @Test(
        "Objects of unwatched kinds are polled, and those that cannot be read count as missing",
        arguments: [false, true])
    func pollsUnwatchedKinds(withoutVersions: Bool) async throws {
        let client = try await FaultyClient(time: time)
        if withoutVersions { client.omitVersions() }
        try await store("", of: client)
        var secret = Secret(namespace: "default", name: Polling.source.key.name)
        secret.labels = ["one": ""]
        secret = try await client.create(secret, by: "test")
        let runner = ControllerRunner(
            client: client, reconcilers: [Polling()], time: time, random: CountedRandom(), name: "test", logger: quiet,
            reading: { _ in [Polling.source] })
        func untilCopied(_ labels: String) async throws {
            try await until {
                time.pass(.seconds(10))
                return try await copy(client) == labels
            }
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await runner.run() }
            try await untilCopied("one")
            secret.labels["two"] = ""
            _ = try await client.update(secret, by: "test")
            try await untilCopied("one two")
            client.fail { verb, kind in
                verb == "get" && kind == "Secret" ? StatusError(.internalError, "no conversion") : nil
            }
            try await untilCopied("missing")
            group.cancelAll()
        }
    }

    /// Counts its reconciles.
    private struct Counting: Reconciler {
        let moments: Moments

        var name: String { "counting" }
        var primary: GroupKind { ConfigMap.groupKind }
        var watches: [WatchedKind] { [] }

        func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
            if key.name == "woken" { moments.all.withLock { $0.append(.zero) } }
            return .done
        }
    }

    @Test("A key from outside is reconciled although nothing has changed")
    func reconcilesWokenKeys() async throws {
        let (wakes, continuation) = AsyncStream<ObjectKey>.makeStream()
        let moments = Moments()
        let runner = ControllerRunner(
            client: try await FaultyClient(time: time), reconcilers: [Counting(moments: moments)], time: time,
            random: CountedRandom(), name: "test", logger: quiet, wakes: wakes)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await runner.run() }
            for count in 1...2 {
                continuation.yield(ConfigMap.key(namespace: "default", name: "woken"))
                try await until { moments.all.withLock { $0.count } == count }
            }
            group.cancelAll()
        }
    }

    @Test("An error that no server sends stops the runner")
    func stopsOnUnexpectedError() async throws {
        let client = try await FaultyClient(time: time)
        client.fail { verb, kind in verb == "update" && kind == "ConfigMap" ? UnexpectedError() : nil }
        try await store("yes", of: client)
        await #expect(throws: UnexpectedError()) { try await runner(client).run() }
    }
}
