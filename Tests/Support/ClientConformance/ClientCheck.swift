import CorbelAPI
public import ResourceClient

/// A single requirement that every client must meet against a working server.
///
/// A test target passes each check a client with full access to a server that has the hub's kinds:
///
///     @Test(arguments: ClientCheck.all)
///     func conforms(_ check: ClientCheck) async throws {
///         try await check.run(on: client)
///     }
///
/// Each check works in its own namespace, so all of them can share a server and run concurrently. It waits only for
/// responses and events, never for time to pass.
public struct ClientCheck: Sendable {
    /// The requirement, as a sentence.
    public let name: String
    private let body: @Sendable (ClientSession) async throws -> Void

    init(_ name: String, _ body: @escaping @Sendable (ClientSession) async throws -> Void) {
        self.name = name
        self.body = body
    }

    /// - Throws: ``ConformanceFailure``, or an unexpected error of the client.
    public func run(on client: any ResourceClient) async throws {
        let digest = String(StableHash.of(Array(name.utf8)), radix: 36)
        let namespace = try await client.create(Namespace(name: "conformance-\(digest)"), by: ClientSession.manager)
        try await body(ClientSession(client: client, namespace: namespace.name))
    }

    public static let all: [ClientCheck] = reads + writes + patches + deletions + watches
}

extension ClientCheck: CustomStringConvertible {
    public var description: String { name }
}

/// A difference between what a client did and what it should have done.
public struct ConformanceFailure: Error, CustomStringConvertible {
    public var subject: String
    public var expected: String
    public var seen: String

    public var description: String { "\(subject): expected \(expected), saw \(seen)" }
}

func expect<Value: Equatable>(_ subject: String, _ seen: Value, is expected: Value) throws {
    if seen != expected {
        throw ConformanceFailure(subject: subject, expected: "\(expected)", seen: String("\(seen)".prefix(2000)))
    }
}

func expect(_ subject: String, _ isTrue: Bool, _ expected: String, seen: Any) throws {
    if !isTrue { throw ConformanceFailure(subject: subject, expected: expected, seen: "\(seen)") }
}

/// Returns the error that the call throws, which must have this reason.
@discardableResult
func expectError(
    _ subject: String, _ reason: StatusError.Reason, _ call: () async throws -> some Any
) async throws -> StatusError {
    do {
        _ = try await call()
    } catch let error as StatusError {
        try expect(subject, error.reason, is: reason)
        return error
    }
    throw ConformanceFailure(subject: subject, expected: "an error \(reason.rawValue)", seen: "success")
}
