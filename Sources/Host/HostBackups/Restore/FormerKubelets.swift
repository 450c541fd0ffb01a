import CorbelAPI
import Datastores
import HostStateMachine
import SiteServices

/// Takes away in a snapshot what the kubelets of all other hosts could do. Any of them may have been revoked since. The
/// site's leader admits the current members after the pivot (docs/decisions/host-ca.md).
struct FormerKubelets {
    /// The tag of `spec.nodeName` in a pod's protobuf encoding: field 10, with a length.
    private static let nodeNameTag: UInt8 = 10 << 3 | 2

    /// The host that starts the restored cluster.
    let firstHost: String
    /// The UID of the restore.
    let id: String
    let now: Timestamp
    /// The prefix of the keys of all objects.
    let root: String

    private var policyKey: String { "\(root)validatingadmissionpolicies/\(NodeAccess.policyName)" }

    /// Call it while the snapshot still has its Nodes.
    func exclude(from datastore: any ScratchDatastore) async throws {
        try await restrictPolicy(in: datastore)
        let prefix = root + "minions/"
        let nodes = try await datastore.keys(below: prefix).map { String($0.dropFirst(prefix.count)) }
        let bindings = nodes.filter { $0 != firstHost }.map { node in
            [Self.nodeNameTag, UInt8(truncatingIfNeeded: node.utf8.count)] + node.utf8
        }
        guard !bindings.isEmpty else { return }
        // A kubelet reads the Secrets of the pods that are bound to its node.
        var bound: [String] = []
        try await datastore.forEachValue(below: root + "pods/") { key, pod in
            if bindings.contains(where: { pod.firstRange(of: $0) != nil }) { bound.append(key) }
        }
        try await datastore.remove(bound)
    }

    /// Writes an admission policy and perhaps its binding. They hold from the API server's first request on.
    ///
    /// - Throws: ``HostFailure`` (`invalid`) if the cluster encrypts them.
    func store(_ objects: [Unstructured], in datastore: any ScratchDatastore) async throws {
        guard try await encryptsPolicies(datastore) == false else {
            throw HostFailure(.invalid, "volumes are restored only with admission policies that are not encrypted")
        }
        for (index, var object) in objects.enumerated() {
            let plural = index == 0 ? "validatingadmissionpolicies" : "validatingadmissionpolicybindings"
            // An API server takes an object without a UID for one that does not exist, and refuses to update it.
            object.uid = "\(id)-\(object.name)-\(index)"
            object.json["metadata", "creationTimestamp"] = .string(now.rfc3339)
            object.json["metadata", "generation"] = 1
            // API servers read JSON as well as protobuf.
            try await datastore.setValue(
                of: "\(root)\(plural)/\(object.name)", to: object.json.encodedText)
        }
    }

    /// The snapshot's policy would accept its own members, and refuse a new first host.
    private func restrictPolicy(in datastore: any ScratchDatastore) async throws {
        // An API server that encrypts this kind may refuse plain text, and would then admit no request.
        guard try await encryptsPolicies(datastore) == false else {
            return try await datastore.remove([policyKey])
        }
        try await store([NodeAccess.Rules(members: [firstHost]).policy[0]], in: datastore)
    }

    /// Returns `nil` if the snapshot has no policy, as with Kubernetes 1.29.
    private func encryptsPolicies(_ datastore: any ScratchDatastore) async throws -> Bool? {
        var isEncrypted: Bool?
        try await datastore.forEachValue(below: policyKey) { key, value in
            if key == policyKey { isEncrypted = value.starts(with: "k8s:enc:".utf8) }
        }
        return isEncrypted
    }
}
