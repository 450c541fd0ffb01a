import CorbelAPI
import Effects
import HostStateMachine

/// The requests to one etcd member. IDs are hexadecimal, as in etcd's own tools.
protocol EtcdAPI: Sendable {
    func members() async throws -> [DatastoreMember]
    func status() async throws -> EtcdStatus
    /// Returns the member's `--quota-backend-bytes`.
    func quota() async throws -> Int64
    /// Fails without a quorum. Once it has succeeded, the member knows of every earlier change of the membership.
    func readWithQuorum() async throws
    func remove(_ id: String) async throws
    func moveLeader(to id: String) async throws
}

extension EtcdAPI {
    static var timeout: Duration { .seconds(5) }

    static func hexadecimal(_ id: String) -> String { UInt64(id).map { String($0, radix: 16) } ?? id }

    static func decimal(_ id: String) -> String { UInt64(id, radix: 16).map { String($0) } ?? id }

    /// Reads the quota from a member's metrics, which before etcd 3.6 are its only source.
    static func quota(at url: String, through httpClient: any HTTPClient) async throws -> Int64 {
        let name = "etcd_server_quota_backend_bytes "
        let response = try await httpClient.send(HTTPRequest("GET", url, timeout: timeout), limit: 4 << 20)
        let line = response.body.split(separator: UInt8(ascii: "\n")).first { $0.starts(with: name.utf8) } ?? []
        guard let number = Double(String(repairing: line.dropFirst(name.count))) else {
            throw HostFailure(.unavailable, "etcd: \(url) does not report the quota")
        }
        // A negative number turns the quota off.
        return number > 0 ? Int64(exactly: number) ?? .max : .max
    }

    /// Returns the host of a URL such as `https://192.0.2.1:2379`, without brackets.
    static func host(of url: String) -> String {
        url.split(separator: "/").last.flatMap { try? SocketEndpoint(String($0)) }?.host ?? ""
    }
}
