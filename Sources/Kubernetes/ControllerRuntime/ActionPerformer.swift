import APIMachinery
import ControlLoop
import CorbelAPI
import Effects
import Logging
import ResourceClient
import Synchronization

import enum ResourceClient.WatchEvent

/// Carries out the actions of `ControllerStateMachine`, and reports every outcome as an event.
struct ActionPerformer: Sendable {
    let client: any ResourceClient
    let time: any TimeSource
    let random: any RandomSource
    let events: EventRecorder
    let logger: Logger
    let report: @Sendable (ControllerStateMachine.Event) -> Void

    private static let unservedKindInterval = Duration.seconds(30)
    private static let pollInterval = Duration.seconds(10)
    /// The maximum number of objects on a page of a list, as in client-go.
    private static let pageSize = 500

    private let backoff = Backoff()
    private let refusedManifests = RefusedManifests()
    private let sharedLayers = SharedLayers()
    private let reflectors: Reflectors

    init(
        client: any ResourceClient, time: any TimeSource, random: any RandomSource, events: EventRecorder,
        logger: Logger,
        report: @escaping @Sendable (ControllerStateMachine.Event) -> Void
    ) {
        self.client = client
        self.time = time
        self.random = random
        self.events = events
        self.logger = logger
        self.report = report
        reflectors = Reflectors(report: report)
    }

    func perform(_ action: ControllerStateMachine.Action) async throws {
        switch action {
        case .list(let kind):
            guard let reflector = reflectors.replace(kind) else { return }
            try await reflector.run {
                try await follow(kind) { reflectors.tell($0, of: kind, by: reflector) }
            }
        case .read(let key): try await read(key)
        case .perform(let work): report(.performed(work.key, try await carryOut(work)))
        case .waits(let key, let waits):
            for wait in waits { logger.debug("\(key.reconciler) \(key.key) is waiting: \(wait.message)") }
        }
    }

    // MARK: Reading

    /// Lists a kind and follows its changes until the server no longer has the current revision. The machine then
    /// requests a new list.
    private func follow(_ kind: GroupKind, _ tell: (ControllerStateMachine.Event) -> Void) async throws {
        let list = try await retrying("list \(kind)") { try await listOrNothing(kind) }
        let listed = time.uptime
        tell(.listed(kind, list.items, resourceVersion: list.resourceVersion))
        var revision = list.resourceVersion
        var failures = 0
        while true {
            do {
                var options = ListOptions()
                options.resourceVersion = revision
                for try await event in try await client.watch(kind, options) {
                    revision = pass(on: event, of: kind, tell)
                    failures = 0
                }
                try await time.sleep(for: .milliseconds(100))
            } catch let error as StatusError where error.reason == .expired || error.reason == .gone {
                try await backOffAfterExpiry(of: kind, heldFor: time.uptime - listed)
                tell(.watched(kind, .expired))
                return
            } catch let error as StatusError where error.reason == .notFound {
                // A kind that is not served now may be served later.
                try await time.sleep(for: Self.unservedKindInterval)
                tell(.watched(kind, .expired))
                return
            } catch let error as StatusError {
                logger.debug("watch \(kind): \(error.message)")
                try await pause(after: &failures)
            }
        }
    }

    /// Waits longer after each consecutive watch that expired soon after its list, and not at all after the first:
    /// the lists themselves may be what overloads the server.
    private func backOffAfterExpiry(of kind: GroupKind, heldFor duration: Duration) async throws {
        let before = reflectors.countExpiry(of: kind, isSoon: duration <= backoff.limit)
        guard before > 0 else { return }
        try await time.sleep(for: backoff.delay(failures: before, random: random.fraction()))
    }

    /// Treats a kind that the server does not serve yet as an empty list: a site's kinds arrive with the pivot.
    private func listOrNothing(_ kind: GroupKind) async throws -> ResourceList {
        do {
            return try await list(kind)
        } catch let error as StatusError where error.reason == .notFound {
            return ResourceList(items: [], resourceVersion: "0")
        }
    }

    /// Lists a kind page by page, so that no more than a page is in memory before its objects share their layers.
    private func list(_ kind: GroupKind) async throws -> ResourceList {
        var list = ResourceList(items: [], resourceVersion: "")
        var options = ListOptions()
        options.limit = Self.pageSize
        repeat {
            let page = try await client.list(kind, options)
            list.items += page.items.map(sharedLayers.sharing)
            list.resourceVersion = page.resourceVersion
            options.continueToken = page.continueToken
        } while !options.continueToken.isEmpty
        return list
    }

    /// Reports an event and returns its revision.
    private func pass(
        on event: WatchEvent, of kind: GroupKind, _ tell: (ControllerStateMachine.Event) -> Void
    ) -> String {
        switch event {
        case .added(let object), .modified(let object):
            tell(.watched(kind, .stored(sharedLayers.sharing(object))))
            return object.resourceVersion
        case .deleted(let object):
            tell(.watched(kind, .deleted(object)))
            return object.resourceVersion
        case .bookmark(let revision):
            tell(.watched(kind, .bookmark(resourceVersion: revision)))
            return revision
        }
    }

    private func read(_ key: ObjectKey) async throws {
        let object = try await retrying("get \(key)") { try await client.find(key) }
        report(.read(key, object.map(sharedLayers.sharing)))
    }

    /// Reads objects of kinds that are not watched, again and again, until it is cancelled.
    ///
    /// - Parameter keys: Returns the objects that are needed now.
    func poll(_ keys: @Sendable () -> Set<ObjectKey>) async throws {
        var known: Set<GroupKind> = []
        while true {
            let needed = Dictionary(grouping: keys(), by: \.kind)
            // The cache forgets the objects that are no longer needed, since they would become outdated.
            for kind in known.union(needed.keys) {
                var objects: [Unstructured] = []
                for key in needed[kind] ?? [] {
                    if let object = try await look(at: key) { objects.append(object) }
                }
                report(.listed(kind, objects, resourceVersion: ""))
            }
            known = Set(needed.keys)
            try await time.sleep(for: Self.pollInterval)
        }
    }

    /// Returns an object that is only looked at. One that cannot be read counts as missing, since nothing is known
    /// about its current state.
    private func look(at key: ObjectKey) async throws -> Unstructured? {
        do {
            var object = try await client.get(key)
            // By these labels, reconcilers recognise the objects that they maintain.
            object.labels = object.labels.filter { !$0.key.hasPrefix(APIGroup.corbel + "/") }
            // The cache would take an object without a version, such as a ComponentStatus, for unchanged.
            if object.resourceVersion.isEmpty { object.resourceVersion = "\(time.uptime)" }
            return object
        } catch let error as StatusError {
            logger.debug("get \(key): \(error.message)")
            return nil
        }
    }

    /// Repeats a read until the server answers it.
    private func retrying<Answer>(_ what: String, _ body: () async throws -> Answer) async throws -> Answer {
        var failures = 0
        while true {
            do {
                return try await body()
            } catch let error as StatusError {
                logger.debug("\(what): \(error.message)")
                try await pause(after: &failures)
            }
        }
    }

    private func pause(after failures: inout Int) async throws {
        failures += 1
        try await time.sleep(for: backoff.delay(failures: failures, random: random.fraction()))
    }

    // MARK: Writing

    private func carryOut(_ work: ControllerStateMachine.Work) async throws -> [ControllerStateMachine.WriteResult] {
        var results: [ControllerStateMachine.WriteResult] = []
        while let intent = work.next(after: results) {
            results.append(try await carryOut(intent, by: work.key.reconciler))
        }
        return results
    }

    private func carryOut(_ intent: Mutation, by reconciler: String) async throws -> ControllerStateMachine.WriteResult {
        do {
            let stored = try await write(intent, by: reconciler)
            if case .applyManifest(let manifest, _) = intent { refusedManifests.note(nil, of: manifest.key) }
            return .done(stored)
        } catch let error as StatusError {
            log(error, of: intent, by: reconciler)
            return error.isServerResponse ? .failed(error) : .unanswered
        }
    }

    private func log(_ error: StatusError, of intent: Mutation, by reconciler: String) {
        guard case .applyManifest(let manifest, _) = intent, error.isServerResponse else {
            return logger.log(level: error.isPermanent ? .warning : .debug, "\(reconciler): \(error.message)")
        }
        let isNews = refusedManifests.note(error.message, of: manifest.key)
        logger.log(
            level: isNews ? .warning : .debug, "\(reconciler): \(manifest.key) cannot be applied: \(error.message)")
    }

    private func write(_ intent: Mutation, by reconciler: String) async throws -> Unstructured? {
        if case .event(let event) = intent {
            await events.record(event)
            return nil
        }
        return try await MutationWriter(client: client, manager: reconciler).write(intent)
    }
}

/// The reasons why manifests were refused at the last attempt. A layer is retried again and again, but a persistent
/// cause is reported once.
private final class RefusedManifests: Sendable {
    private let causes = Mutex<[ObjectKey: String]>([:])

    /// Records the outcome of an attempt; `nil` if the manifest was applied.
    ///
    /// - Returns: Whether the outcome differs from the previous one.
    @discardableResult
    func note(_ cause: String?, of manifest: ObjectKey) -> Bool {
        causes.withLock { causes in
            defer { causes[manifest] = cause }
            return causes[manifest] != cause
        }
    }
}

extension StatusError {
    /// Whether the server has answered, which means that nothing was written.
    fileprivate var isServerResponse: Bool { reason != .timeout && reason != .serviceUnavailable }
}
