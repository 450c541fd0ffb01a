import APIMachinery
import ControlLoop
import CorbelAPI
import Effects
import Logging
import ResourceClient
import Synchronization

import enum ResourceClient.WatchEvent

/// Performs the actions of `ControllerStateMachine`, and reports every outcome as an event.
struct ActionPerformer: Sendable {
    let client: any ResourceClient
    let time: any TimeSource
    let random: any RandomSource
    let events: EventRecorder
    var logger: Logger
    let report: @Sendable (ControllerStateMachine.Event) -> Void
    var loadBlob: (@Sendable (BlobReference) async throws -> [UInt8])?
    var keepsManagedFields = true

    private static let unservedKindInterval = Duration.seconds(30)
    private static let pollInterval = Duration.seconds(10)
    /// The maximum number of objects on a page of a list, as in client-go.
    private static let pageSize = 500

    private let backoff = Backoff()
    private let refusedManifests = RefusedManifests()
    private let storage = SharedStorage()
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

    /// Returns a performer that adds `metadata` to everything that it logs.
    func logging(_ metadata: Logger.Metadata) -> ActionPerformer {
        var performer = self
        for (key, value) in metadata { performer.logger[metadataKey: key] = value }
        return performer
    }

    func perform(_ action: ControllerStateMachine.Action) async throws {
        switch action {
        case .list(let kind):
            guard let reflector = reflectors.replace(kind) else { return }
            try await reflector.run {
                try await listAndWatch(kind) { reflectors.report($0, of: kind, by: reflector) }
            }
        case .unwatch(let kind): unwatch(kind)
        case .read(let key): try await read(key)
        case .load(let blob, let delay):
            if delay > .zero { try await time.sleep(for: delay) }
            report(.loaded(blob, try await load(blob)))
        case .perform(let work): report(.performed(work.key, try await run(work)))
        case .waits(_, let waits):
            for wait in waits {
                logger.debug(
                    "reconciler is waiting",
                    metadata: ["reason": "\(wait.reason.rawValue)", "detail": "\(wait.message)"])
            }
        }
    }

    // MARK: Reading

    func unwatch(_ kind: GroupKind) { reflectors.remove(kind) }

    private func load(_ blob: BlobReference) async throws -> ControllerStateMachine.LoadResult {
        guard let loadBlob else { return .failed("this process has no source of blobs") }
        do {
            return .loaded(try JSONValue(parsing: try await loadBlob(blob), limits: JSONLimits(bytes: blob.size)))
        } catch {
            try Task.checkCancellation()
            return .failed(String("\(error)".prefix(1000)))
        }
    }

    /// Lists a kind and watches it until the server no longer has the current revision. The machine then
    /// requests a new list.
    private func listAndWatch(_ kind: GroupKind, _ emit: (ControllerStateMachine.Event) -> Void) async throws {
        var revision = try await reportList(of: kind, emit)
        let listed = time.uptime
        var failures = 0
        while true {
            do {
                var options = ListOptions()
                options.resourceVersion = revision
                for try await event in try await client.watch(kind, options) {
                    revision = forward(event, of: kind, emit)
                    failures = 0
                }
                try await time.sleep(for: .milliseconds(100))
            } catch let error as StatusError where error.reason == .expired || error.reason == .gone {
                try await backOffAfterExpiry(of: kind, heldFor: time.uptime - listed)
                emit(.watched(kind, .expired))
                return
            } catch let error as StatusError where error.reason == .notFound {
                // A kind that is not served now may be served later.
                try await time.sleep(for: Self.unservedKindInterval)
                emit(.watched(kind, .expired))
                return
            } catch let error as StatusError {
                logFailedRead("watch", of: "\(kind)", error)
                try await pause(after: &failures)
            }
        }
    }

    /// Returns the list's revision. A separate function, so that the listed objects are released while the watch runs.
    private func reportList(of kind: GroupKind, _ emit: (ControllerStateMachine.Event) -> Void) async throws -> String {
        let list = try await retrying("list", of: "\(kind)") { try await listIfServed(kind) }
        emit(.listed(kind, list.items, resourceVersion: list.resourceVersion))
        return list.resourceVersion
    }

    /// Returns an object as the cache keeps it.
    private func compacted(_ object: Unstructured) -> Unstructured {
        var object = object
        if !keepsManagedFields { object.json["metadata", "managedFields"] = nil }
        return storage.sharing(object)
    }

    /// Waits longer after each consecutive watch that expired soon after its list, and not at all after the first:
    /// the lists themselves may be what overloads the server.
    private func backOffAfterExpiry(of kind: GroupKind, heldFor duration: Duration) async throws {
        let before = reflectors.countExpiry(of: kind, isSoon: duration <= backoff.limit)
        guard before > 0 else { return }
        try await time.sleep(for: backoff.delay(failures: before, random: random.fraction()))
    }

    /// Treats a kind that the server does not serve yet as an empty list: kinds arrive with the pivot and with layers.
    private func listIfServed(_ kind: GroupKind) async throws -> ResourceList {
        do {
            return try await list(kind)
        } catch let error as StatusError where error.reason == .notFound {
            return ResourceList(items: [], resourceVersion: InformerCache.unservedVersion)
        }
    }

    /// Lists a kind page by page, so that no more than a page is in memory before its objects share their storage.
    private func list(_ kind: GroupKind) async throws -> ResourceList {
        var list = ResourceList(items: [], resourceVersion: "")
        var options = ListOptions()
        options.limit = Self.pageSize
        repeat {
            let page = try await client.list(kind, options)
            list.items += page.items.map(compacted)
            list.resourceVersion = page.resourceVersion
            options.continueToken = page.continueToken
        } while !options.continueToken.isEmpty
        return list
    }

    /// Reports an event and returns its revision.
    private func forward(
        _ event: WatchEvent, of kind: GroupKind, _ emit: (ControllerStateMachine.Event) -> Void
    ) -> String {
        switch event {
        case .added(let object), .modified(let object):
            emit(.watched(kind, .stored(compacted(object))))
            return object.resourceVersion
        case .deleted(let object):
            emit(.watched(kind, .deleted(object)))
            return object.resourceVersion
        case .bookmark(let revision):
            emit(.watched(kind, .bookmark(resourceVersion: revision)))
            return revision
        }
    }

    private func read(_ key: ObjectKey) async throws {
        let object = try await retrying("get", of: "\(key)") { try await client.find(key) }
        report(.read(key, object.map(compacted)))
    }

    /// Polls objects of unwatched kinds until the task is cancelled.
    ///
    /// - Parameter queries: Returns what is needed now.
    func poll(_ queries: @Sendable () -> Set<ObjectQuery>) async throws {
        var hasReported = false
        while true {
            var responses: [ObjectQuery: ObjectQuery.Response] = [:]
            for query in queries() {
                do {
                    responses[query] = .success(try await objects(of: query))
                } catch let error as StatusError {
                    responses[query] = .failure(error)
                }
            }
            if hasReported || !responses.isEmpty { report(.polled(responses)) }
            hasReported = !responses.isEmpty
            try await time.sleep(for: Self.pollInterval)
        }
    }

    private func objects(of query: ObjectQuery) async throws -> [Unstructured] {
        if let options = query.log {
            return [Unstructured(json: ["log": .string(try await client.log(of: query.key, options))])]
        }
        return try await client.objects(query.key, labelSelector: query.labelSelector)
    }

    /// Retries a read with backoff until it succeeds.
    private func retrying<Value>(
        _ verb: String, of target: String, _ body: () async throws -> Value
    ) async throws -> Value {
        var failures = 0
        while true {
            do {
                return try await body()
            } catch let error as StatusError {
                logFailedRead(verb, of: target, error)
                try await pause(after: &failures)
            }
        }
    }

    private func logFailedRead(_ verb: String, of target: String, _ error: StatusError) {
        logger.debug("read failed", metadata: ["verb": "\(verb)", "target": "\(target)", "error": "\(error.message)"])
    }

    private func pause(after failures: inout Int) async throws {
        failures += 1
        try await time.sleep(for: backoff.delay(failures: failures, random: random.fraction()))
    }

    // MARK: Writing

    private func run(_ work: ControllerStateMachine.Work) async throws -> [ControllerStateMachine.WriteResult] {
        var results: [ControllerStateMachine.WriteResult] = []
        while let mutation = work.next(after: results) {
            results.append(try await attempt(mutation, by: work.key.reconciler))
        }
        return results
    }

    private func attempt(_ mutation: Mutation, by reconciler: String) async throws -> ControllerStateMachine.WriteResult
    {
        do {
            let stored = try await write(mutation, by: reconciler)
            if case .applyManifest(let manifest, _, _) = mutation { refusedManifests.record(nil, of: manifest.key) }
            return .done(stored)
        } catch let error as StatusError {
            log(error, of: mutation)
            return error.isServerResponse ? .failed(error) : .noResponse
        }
    }

    private func log(_ error: StatusError, of mutation: Mutation) {
        let message = mutation.redactedMessage(of: error)
        var isWarning = error.isPermanent
        if case .applyManifest(let manifest, _, _) = mutation, error.isServerResponse {
            isWarning = refusedManifests.record(message, of: manifest.key)
        }
        var metadata: Logger.Metadata = ["error": .string(message)]
        if let target = mutation.target { metadata["target"] = "\(target)" }
        logger.log(level: isWarning ? .warning : .debug, "write failed", metadata: metadata)
    }

    private func write(_ mutation: Mutation, by reconciler: String) async throws -> Unstructured? {
        if case .event(let event) = mutation {
            await events.record(event)
            return nil
        }
        return try await MutationWriter(client: client, manager: reconciler).write(mutation)
    }
}

/// The reasons why manifests were refused at the last attempt. A layer is retried indefinitely, but each cause is
/// logged as a warning only once.
private final class RefusedManifests: Sendable {
    private let causes = Mutex<[ObjectKey: String]>([:])

    /// Records the outcome of an attempt; `nil` if the manifest was applied.
    ///
    /// - Returns: Whether the outcome differs from the previous one.
    @discardableResult
    func record(_ cause: String?, of manifest: ObjectKey) -> Bool {
        causes.withLock { causes in
            defer { causes[manifest] = cause }
            return causes[manifest] != cause
        }
    }
}

extension StatusError {
    /// Whether the error is a response of the server, which means that nothing was written.
    fileprivate var isServerResponse: Bool { reason != .timeout && reason != .serviceUnavailable }
}
