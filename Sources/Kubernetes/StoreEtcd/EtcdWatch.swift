import APICore
import Effects
import Etcd
import ResourceStore

/// One stream of changes from etcd, in batches in the order of their revisions. All changes of a revision are in the
/// same batch, so that a reader can stop after any batch and continue from its last revision.
struct EtcdWatch {
    /// The maximum length of a line. A line has one message, which etcd splits if it is much longer than its
    /// largest request.
    private static let lineLimit = 32 << 20

    private var body: AsyncThrowingStream<[UInt8], any Error>.Iterator
    private var lines = JSONLines(limit: lineLimit)
    /// The changes of the last revision in a fragment. The next fragment may have more of them.
    private var pending: [StoreEvent] = []

    /// Requests every change in a range after a revision.
    static func open(_ client: EtcdClient, _ range: EtcdRange, after revision: StoreRevision) async throws -> EtcdWatch
    {
        var request = range.json
        request["start_revision"] = .string(revision.next.resourceVersion)
        request["prev_kv"] = true
        request["fragment"] = true
        return EtcdWatch(
            body: try await client.stream("/v3/watch", ["create_request": request]).body.makeAsyncIterator())
    }

    private init(body: AsyncThrowingStream<[UInt8], any Error>.Iterator) { self.body = body }

    /// Returns the next changes, which are empty for a message of another kind; `nil` if the stream has ended.
    ///
    /// - Throws: `expired` if the changes are compacted.
    mutating func next() async throws -> [StoreEvent]? {
        while true {
            if let line = lines.next() { return try events(EtcdClient.parse(line)) }
            guard let chunk = try await body.next() else { return nil }
            try lines.append(chunk)
        }
    }

    private mutating func events(_ message: JSONValue) throws -> [StoreEvent] {
        if let error = message["error"] { throw StatusError(etcd: error, status: 200) }
        guard let result = message["result"] else { return [] }
        if result.int64("compact_revision") > 0 { throw StatusError.revisionTooOld() }
        if result["canceled"]?.boolValue ?? false {
            let reason = result["cancel_reason"]?.stringValue ?? "without a reason"
            throw StatusError(.serviceUnavailable, "etcd ended the watch: \(reason)")
        }
        var events = try pending + (result["events"]?.arrayValue ?? []).map { try $0.storeEvent() }
        pending = []
        if result["fragment"]?.boolValue ?? false, let last = events.last {
            pending = events.filter { $0.revision == last.revision }
            events.removeLast(pending.count)
        }
        return events
    }
}
