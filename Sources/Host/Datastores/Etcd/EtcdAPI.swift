import CorbelAPI
import Effects

/// The requests to one etcd member. IDs are hexadecimal, as in etcd's own tools.
protocol EtcdAPI: Sendable {
    func members() async throws -> [DatastoreMember]
    func leader() async throws -> String?
    /// Fails without a quorum. Once it has succeeded, the member knows of every earlier change of the membership.
    func readWithQuorum() async throws
    func remove(_ id: String) async throws
    func moveLeader(to id: String) async throws
}

extension EtcdAPI {
    static var timeout: Duration { .seconds(5) }

    static func hexadecimal(_ id: String) -> String { UInt64(id).map { String($0, radix: 16) } ?? id }

    static func decimal(_ id: String) -> String { UInt64(id, radix: 16).map { String($0) } ?? id }

    /// Returns the host of a URL such as `https://192.0.2.1:2379`, without brackets.
    static func host(of url: String) -> String {
        url.split(separator: "/").last.flatMap { try? SocketEndpoint(String($0)) }?.host ?? ""
    }
}
