import APICore

/// etcd refuses a change of its members that would cost it its quorum.
extension EtcdStore {
    /// A member of the etcd cluster.
    public struct Member: Sendable {
        public let id: String
        /// Empty until the member has started.
        public let name: String
        public let peerURL: String
        public let isLearner: Bool
    }

    /// Returns the current members. Fails without a quorum.
    public func members() async throws -> [Member] {
        // After a linearizable read, the member knows of every earlier change.
        _ = try await currentRevision()
        let response = try await client.send("/v3/cluster/member/list", [:])
        return (response["members"]?.arrayValue ?? []).map { member in
            let url = member["peerURLs"]?.stringList?.first ?? ""
            return Member(
                id: member["ID"]?.stringValue ?? "", name: member["name"]?.stringValue ?? "", peerURL: url,
                isLearner: member["isLearner"]?.boolValue ?? false)
        }
    }

    /// Adds a member that does not count for the quorum.
    public func addLearner(peerURL: String) async throws {
        _ = try await client.sendOnce("/v3/cluster/member/add", ["peerURLs": [.string(peerURL)], "isLearner": true])
    }

    /// Makes a learner a voter. Fails until it has caught up.
    public func promoteMember(_ id: String) async throws {
        _ = try await client.sendOnce("/v3/cluster/member/promote", ["ID": .string(id)])
    }

    /// Removes a member, which can never return with its data.
    public func removeMember(_ id: String) async throws {
        _ = try await client.sendOnce("/v3/cluster/member/remove", ["ID": .string(id)])
    }
}
