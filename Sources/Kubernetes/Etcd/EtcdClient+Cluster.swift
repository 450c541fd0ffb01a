public import APICore

/// The members of the cluster. IDs are decimal. etcd refuses a change of its members that would cost it its quorum.
extension EtcdClient {
    /// A member of an etcd cluster.
    public struct Member: Sendable {
        public let id: String
        /// Empty until the member has started.
        public let name: String
        public let peerURL: String
        /// `nil` until the member has started.
        public let clientURL: String?
        public let isLearner: Bool
    }

    /// Returns the members as far as the current one knows them, also without a quorum.
    public func members() async throws -> [Member] {
        let response = try await send("/v3/cluster/member/list", [:])
        return (response["members"]?.arrayValue ?? []).compactMap { member in
            guard let id = member["ID"]?.stringValue else { return nil }
            return Member(
                id: id, name: member["name"]?.stringValue ?? "", peerURL: member["peerURLs"]?.stringList?.first ?? "",
                clientURL: member["clientURLs"]?.stringList?.first, isLearner: member["isLearner"]?.boolValue ?? false)
        }
    }

    /// Fails without a quorum. Once it has succeeded, the current member knows of every earlier change.
    public func readWithQuorum() async throws {
        _ = try await send("/v3/kv/range", ["key": .string(Base64.encode(Array("health".utf8)))])
    }

    /// Returns the current member's `StatusResponse`, with its numbers as strings.
    public func status() async throws -> JSONValue { try await send("/v3/maintenance/status", [:]) }

    /// Adds a member that does not count for the quorum.
    public func addLearner(peerURL: String) async throws {
        _ = try await sendOnce("/v3/cluster/member/add", ["peerURLs": [.string(peerURL)], "isLearner": true])
    }

    /// Makes a learner a voter. Fails until it has caught up.
    public func promoteMember(_ id: String) async throws {
        _ = try await sendOnce("/v3/cluster/member/promote", ["ID": .string(id)])
    }

    /// Removes a member, which can never return with its data.
    public func removeMember(_ id: String) async throws {
        _ = try await sendOnce("/v3/cluster/member/remove", ["ID": .string(id)])
    }

    /// Hands the leadership to a voter. The current member must be the leader.
    public func moveLeader(to id: String) async throws {
        _ = try await sendOnce("/v3/maintenance/transfer-leadership", ["targetID": .string(id)])
    }
}
