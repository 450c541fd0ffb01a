public import CorbelAPI
import Effects
public import ResourceClient

/// One or more rows that a watch reports in the form of a table.
public struct TableEvent: Sendable, Hashable {
    /// `ADDED`, `MODIFIED`, `DELETED` or `BOOKMARK`.
    public var type: String
    /// A `Table` of `meta.k8s.io/v1`. The first one of a watch describes the columns; later ones may omit them.
    public var table: JSONValue

    /// Whether the event only reports how far the watch has come.
    public var isBookmark: Bool { type == "BOOKMARK" }
}

// Objects as the server prints them (`meta.k8s.io/v1` Table). The server determines the columns of each kind.
extension KubeClient {
    private static let tableType = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json"

    /// Returns a table of the objects of a kind, or of a single one by name.
    ///
    /// - Throws: `notFound` if the named object does not exist.
    public func table(_ kind: GroupKind, name: String? = nil, _ options: ListOptions) async throws -> JSONValue {
        var path = try await path(of: kind, options.namespace)
        if let name { path = try Self.path(ofObject: name, in: path) }
        return try await call("GET", path, query: name == nil ? Self.query(options) : [], accept: Self.tableType)
    }

    /// Watches the changes after `options.resourceVersion` as tables.
    public func watchTable(
        _ kind: GroupKind, _ options: ListOptions
    ) async throws -> AsyncThrowingStream<TableEvent, any Error> {
        // Without bookmarks, the revision of a quiet watch gets too old to resume from.
        let query = Self.query(options) + [("watch", "true"), ("allowWatchBookmarks", "true")]
        let url = url(try await path(of: kind, options.namespace), query)
        let stream = try await httpClient.open(HTTPRequest("GET", url, headers: headers(accepting: Self.tableType)))
        let lines = LineReader(stream.body)
        guard stream.status == 200 else {
            throw Self.error(status: stream.status, body: try await lines.body(limit: 1 << 20))
        }
        return AsyncThrowingStream(unfolding: { try await lines.next().map(Self.tableEvent) })
    }

    private static func tableEvent(_ line: [UInt8]) throws -> TableEvent {
        let json: JSONValue
        do {
            json = try JSONValue(parsing: line)
        } catch {
            throw StatusError(.serviceUnavailable, "a watch was interrupted in the middle of an event")
        }
        let type = json["type"]?.stringValue ?? ""
        guard type != "ERROR" else { throw StatusError(json: json["object"] ?? [:]) }
        return TableEvent(type: type, table: json["object"] ?? [:])
    }
}
