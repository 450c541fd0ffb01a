import APIMachinery
import CorbelAPI
import Effects
import ResourceClient
import ResourceStore

/// A watch: the events of a query as lines, each `{"type": …, "object": …}`.
///
/// Thousands of idle watches are open at a time, so the memory of each one matters. A watch keeps only what it still
/// needs of the request. A task never returns stack memory that it once used, so work that needs much of it runs in a
/// child task that ends. This is a class because closures refer to it.
final class WatchHandler: Sendable {
    /// The longest time that a watch stays open before the client has to start a new one.
    private static let maximumTimeout = Duration.seconds(3600)

    let server: APIServer
    private let visibility: Visibility
    private let query: ListQuery
    private let includeObject: IncludeObject
    let representation: Representation
    let wantsBookmarks: Bool
    /// `nil` if the request leaves the choice to the server.
    private let sendsInitialEvents: Bool?
    private let limit: Duration

    init(_ handler: ResourceHandler) throws {
        server = handler.server
        visibility = handler.visibility
        query = try handler.query()
        let request = handler.request
        wantsBookmarks = request.flag("allowWatchBookmarks")
        includeObject = try handler.printer().includeObject
        sendsInitialEvents = request.optionalFlag("sendInitialEvents")
        // A watch that replaces a list fills a cache, which has no use for tables (Kubernetes does not
        // offer them either).
        let isStreamedList = sendsInitialEvents == true && wantsBookmarks
        representation = try Representation.negotiate(request.accept, offersTables: !isStreamedList)
        let seconds = try request.number("timeoutSeconds")
        limit = seconds == 0 ? Self.maximumTimeout : min(Self.maximumTimeout, .seconds(seconds))
        try validate()
    }

    var definition: ResourceDefinition { query.definition }

    func printer() -> TablePrinter {
        TablePrinter(definition: definition, now: server.service.clock.now, includeObject: includeObject)
    }

    /// Validates the combination of parameters for a watch (Kubernetes' `ValidateListOptions`).
    private func validate() throws {
        let hasInitialEvents = sendsInitialEvents != nil
        if hasInitialEvents, query.match != .notOlderThan {
            throw ListQuery.invalidMatch(
                .forbidden(
                    "resourceVersionMatch", "sendInitialEvents requires setting resourceVersionMatch to NotOlderThan"))
        }
        if !hasInitialEvents, query.match != nil {
            throw ListQuery.invalidMatch(
                .forbidden(
                    "resourceVersionMatch",
                    "resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided"))
        }
    }

    /// Responds with a stream even if the revision is compacted, as Kubernetes does: some clients list again after an
    /// `ERROR` event, but retry forever after an error response (client-go's `RetryWatcher`).
    func respond() async throws -> APIResponse {
        do {
            return try await start()
        } catch let error as StatusError where error.reason == .expired {
            return stream { _, _ in throw error }
        }
    }

    private func start() async throws -> APIResponse {
        let service = server.service
        // Without a revision, or with 0, a watch starts with the current state, as in Kubernetes.
        guard sendsInitialEvents ?? (query.resourceVersion == nil) else {
            // Most watches resume, and thousands do at once when a network recovers.
            let revision =
                if let named = query.resourceVersion { named } else { try await service.store.currentRevision() }
            let changes = try await service.watch(query, from: revision)
            return stream { [self] writer, lines in try await follow(changes, with: lines, to: writer) }
        }
        let state = try await state()
        return stream { [self] writer, lines in
            var lines = lines
            let revision = try await send(state, with: &lines, to: writer)
            if sendsInitialEvents == true, wantsBookmarks {
                try await writer.write([lines.endOfInitialEvents(revision.resourceVersion)])
            }
            // Start watching only now, so that nothing piles up behind a client that is slow to receive the state.
            async let changes = service.watch(query, from: revision)
            try await follow(try await changes, with: lines, to: writer)
        }
    }

    /// Returns the current state, to be read as the client receives it.
    private func state() async throws -> SelectedEntries {
        let service = server.service
        let current = try await service.store.currentRevision()
        if let named = query.resourceVersion, named > current {
            throw StatusError.revisionTooLarge(named, current: current)
        }
        var query = query
        query.match = .exact
        query.resourceVersion = current
        query.acceptsAnyRevision = false
        query.limit = 0
        return try await SelectedEntries(query, visibility, in: service)
    }

    /// Returns a stream whose last line reports the error, if one ends it.
    private func stream(
        _ produce: @escaping @Sendable (any LineWriter, WatchLines) async throws -> Void
    ) -> APIResponse {
        .stream(contentType: "application/json") { writer in
            let lines = WatchLines(watch: self)
            do {
                try await produce(writer, lines)
            } catch let error as StatusError {
                try await writer.write([lines.line("ERROR", error.json)])
            }
        }
    }

    /// Sends the initial state, and returns its revision.
    private func send(
        _ state: SelectedEntries, with lines: inout WatchLines, to writer: any LineWriter
    ) async throws -> StoreRevision {
        var remaining = state
        repeat {
            let state = remaining
            async let nextBatch = state.nextBatch()
            let (elements, following) = try await nextBatch
            var batch = LineBatch()
            for element in elements {
                batch.append(try lines.initial(element))
                if batch.isFull { try await writer.write(batch.drain()) }
            }
            if !batch.isEmpty { try await writer.write(batch.drain()) }
            remaining = following
        } while !remaining.isAtEnd
        return remaining.revision ?? .initial
    }

    /// Writes events until the store ends the watch, its time limit is reached or its client disconnects.
    private func follow(_ changes: StoreWatch, with lines: WatchLines, to writer: any LineWriter) async throws {
        writer.whenDisconnected(changes.ending)
        let id = server.watchTimers.register(changes, for: limit, wantsBookmarks: wantsBookmarks)
        defer { server.watchTimers.unregister(id) }
        var lines = lines
        let events = changes.makeAsyncIterator()
        while let change = try await events.next() {
            var (batch, failure) = await batch(change, and: events, with: &lines)
            if !batch.isEmpty { try await writer.write(batch.drain()) }
            if let failure { throw failure }
        }
    }

    /// Returns the lines for `first` and for the changes queued behind it, up to the first error.
    private func batch(
        _ first: StoreEvent, and queued: StoreWatch.AsyncIterator, with lines: inout WatchLines
    ) async -> (LineBatch, failure: (any Error)?) {
        var batch = LineBatch()
        var change: StoreEvent? = first
        while let next = change {
            do {
                let observation = try await server.service.observation(of: next, query, visibility)
                if let line = try observation.flatMap({ try lines.line(of: $0) }) { batch.append(line) }
            } catch {
                return (batch, error)
            }
            change = batch.isFull ? nil : queued.nextIfAvailable()
        }
        return (batch, nil)
    }
}
