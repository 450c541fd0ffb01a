public import APICore
public import Effects
import Synchronization

/// A client for the JSON gateway of an etcd cluster (`https://etcd.io/docs/v3.4/dev-guide/api_grpc_gateway/`).
///
/// It stays with one member until a call fails there, and then fails over to the next.
public struct EtcdClient: Sendable {
    /// The maximum length of a response. Values are in base64, so a response is longer than its contents.
    public static let responseLimit = 64 << 20

    private let httpClient: any HTTPClient
    private let endpoints: [String]
    private let timeout: Duration
    private let position = Position()

    private final class Position: Sendable {
        let index = Mutex(0)
    }

    /// - Parameters:
    ///   - endpoints: URLs such as `https://192.0.2.1:2379`; at least one.
    ///   - timeout: How long one member has to respond.
    public init(_ httpClient: any HTTPClient, endpoints: [String], timeout: Duration = .seconds(10)) {
        precondition(!endpoints.isEmpty, "an etcd cluster has at least one endpoint")
        self.httpClient = httpClient
        self.timeout = timeout
        self.endpoints = endpoints.map { $0.hasSuffix("/") ? String($0.dropLast()) : $0 }
    }

    /// Sends an idempotent request. It is tried at every member before it fails.
    public func send(_ path: String, _ request: JSONValue) async throws -> JSONValue {
        var failure = StatusError(.serviceUnavailable, "etcd has no endpoint")
        for _ in endpoints {
            do {
                return try await sendOnce(path, request)
            } catch let error as StatusError where error.isMemberFailure {
                failure = error
            }
        }
        // Clients that understand `Retry-After` try again by themselves.
        failure.retryAfter = .seconds(1)
        throw failure
    }

    /// Sends a request that is not idempotent. After a failure it is unknown whether it was applied, so the error has
    /// no `retryAfter`: clients would repeat the request by themselves, and a JSON patch might add an element twice.
    public func sendOnce(_ path: String, _ request: JSONValue) async throws -> JSONValue {
        let index = member
        do {
            let response = try await httpClient.send(httpRequest(path, request, at: index), limit: Self.responseLimit)
            let json = try Self.parse(response.body)
            if response.status != 200 { throw StatusError(etcd: json, status: response.status) }
            return json
        } catch let error as StatusError where error.isMemberFailure {
            failOver(from: index)
            throw error
        }
    }

    /// Opens a stream of JSON lines.
    public func stream(_ path: String, _ request: JSONValue) async throws -> HTTPStream {
        let index = member
        do {
            let stream = try await httpClient.open(httpRequest(path, request, at: index))
            guard stream.status == 200 else {
                throw StatusError(.serviceUnavailable, "etcd rejected a watch with status \(stream.status)")
            }
            return stream
        } catch let error as StatusError {
            failOver(from: index)
            throw error
        }
    }

    /// The index of the member that is currently used.
    public var member: Int { position.index.withLock { $0 } }

    /// Fails over to the next member, after a failed call or a broken stream. Only the first of several failures at one
    /// member has an effect; otherwise concurrent failures would skip healthy members.
    public func failOver(from failed: Int) {
        position.index.withLock { index in
            if index == failed { index = (failed + 1) % endpoints.count }
        }
    }

    private func httpRequest(_ path: String, _ request: JSONValue, at index: Int) -> HTTPRequest {
        HTTPRequest(
            "POST", endpoints[index] + path, headers: [.init("Content-Type", "application/json")],
            body: Array(request.encodedText.utf8), timeout: timeout)
    }

    public static func parse(_ body: [UInt8]) throws -> JSONValue {
        do {
            return try JSONValue(parsing: body, limits: JSONLimits(depth: 32, bytes: responseLimit))
        } catch {
            throw StatusError(.serviceUnavailable, "the response of etcd's gateway is not JSON: \(error)")
        }
    }
}

extension StatusError {
    /// Whether another member may succeed. A revision in the future is a timeout too, but not a member's fault.
    fileprivate var isMemberFailure: Bool { (reason == .serviceUnavailable || reason == .timeout) && causes.isEmpty }
}
