public import CorbelAPI

/// The input or the output of a ``WorkerJob``.
public struct WorkerMessage: Sendable {
    public var json: JSONValue
    /// Bytes that are passed on without being parsed.
    public var blobs: [[UInt8]]

    public init(_ json: JSONValue = .null, blobs: [[UInt8]] = []) {
        self.json = json
        self.blobs = blobs
    }

    /// The first blob, which is empty if there is none.
    public var blob: [UInt8] { blobs.first ?? [] }

    /// Reads the form of ``parts(titled:)``.
    init(parts: [[UInt8]]) throws(StatusError) {
        do {
            json = try JSONValue(parsing: parts.dropFirst().first ?? [], limits: JSONLimits(bytes: 64 << 20))
        } catch {
            throw StatusError(.invalid, "the content exceeds a limit: \(error)")
        }
        blobs = Array(parts.dropFirst(2))
    }

    func parts(titled title: String) -> [[UInt8]] { [Array(title.utf8), json.encoded] + blobs }
}

/// A computation on untrusted content, which ``Workers`` run. It must have no effect but its result.
public struct WorkerJob: Sendable {
    /// Identifies the job, and is the subject of its errors, such as "unpacking the chart".
    let activity: String
    let perform: @Sendable (WorkerMessage) async throws -> WorkerMessage

    /// - Parameter perform: A `StatusError` that it throws reaches the caller.
    public init(_ activity: String, perform: @escaping @Sendable (WorkerMessage) async throws -> WorkerMessage) {
        self.activity = activity
        self.perform = perform
    }
}
