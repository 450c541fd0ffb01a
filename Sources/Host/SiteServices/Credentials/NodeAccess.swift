import APIMachinery
import ClusterControllers
public import Components
public import CorbelAPI
import Effects
import Logging
import ResourceClient

/// Ends the access of kubelets whose host is revoked or has left, on the host that leads a site
/// (docs/decisions/host-ca.md).
///
/// Kubernetes revokes no certificate. But an admission policy can refuse everything that a kubelet writes, including
/// the renewal of its certificate, and a kubelet reads only the Secrets of the pods that are bound to its node.
public struct NodeAccess: Component {
    public let name = "node access"
    /// The prefix of the user names of kubelets.
    public static let userPrefix = "system:node:"
    public static let policyName = "corbel.nodes"
    public let interval: Duration? = .seconds(2)
    /// How often a pass is repeated although nothing has changed, in case somebody has undone it.
    private static let repetition = Duration.seconds(30)

    /// Which kubelets a site accepts.
    public struct Rules: Sendable, Equatable {
        var members: [String]
        var revoked: [String]
        /// After a restore, the only hosts that may have a Node. A host that was revoked since the snapshot is in no
        /// list, and may have registered before the policy was back.
        var known: Set<String>?

        public init(members: [String]) {
            self.members = members
            revoked = []
        }

        /// Returns `nil` unless the site owns the cluster, and so knows its members.
        init?(of cluster: EdgeCluster) {
            guard cluster.owner == .site, !cluster.isDeleting, !cluster.members.isEmpty else { return nil }
            members = Set(cluster.members).subtracting(cluster.revokedHosts).sorted()
            revoked = cluster.revokedHosts
            let pooled: [String] = cluster.acceptedPools.flatMap { $0.hosts + $0.spares }
            known = cluster.restoredFrom == nil ? nil : Set(cluster.members + pooled)
        }

        /// A ValidatingAdmissionPolicy and its binding. JSON's literals are also those of CEL.
        public var policy: [Unstructured] {
            let users = JSONValue(members.map { userPrefix + $0 }).encodedText
            let isRefused = """
                request.userInfo.username.startsWith("\(userPrefix)") ? !(request.userInfo.username in \(users))
                : request.operation == "CREATE" && request.kind.group == "" && request.kind.kind == "Pod"
                  && object.spec.?nodeName.orValue("") in \(JSONValue(revoked).encodedText)
                """
            let everything: JSONValue = [
                "apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": ["*/*"],
            ]
            let refusal: JSONValue = [
                "expression": "false", "reason": "Forbidden",
                "message": "the node's host is revoked, or is not a member of this cluster",
            ]
            let policy: JSONValue = [
                // An error must not stop every write to the cluster. The branch for kubelets cannot fail.
                "failurePolicy": "Ignore", "matchConstraints": ["resourceRules": [everything]],
                "matchConditions": [["name": "is-refused", "expression": .string(isRefused)]],
                "validations": [refusal],
            ]
            return Unstructured.admissionPolicy(policyName, spec: policy)
        }
    }

    let namespace: String
    let site: any ResourceClient
    let time: any TimeSource
    let logger: Logger

    var last: (rules: Rules, uptime: Duration)?

    public mutating func reconcile() async throws {
        let cluster = try await site.list(EdgeCluster.self, namespace: namespace).first
        guard let rules = cluster.flatMap(Rules.init(of:)) else { return }
        if let last, last.rules == rules, time.uptime - last.uptime < Self.repetition { return }
        try await enforce(rules)
        last = (rules, time.uptime)
    }

    /// Takes every step, and then throws the first error: a webhook may protect a pod.
    func enforce(_ rules: Rules) async throws {
        var failure: StatusError?
        func attempt(_ step: () async throws -> Void) async throws {
            do { try await step() } catch let error as StatusError { failure = failure ?? error }
        }
        for object in rules.policy {
            try await attempt { try await site.applyAdmissionPolicy(object) }
        }
        var ended = Set(rules.revoked)
        if let known = rules.known {
            ended.formUnion(Set(try await site.list(Node.self).map(\.name)).subtracting(known))
        }
        for host in ended.sorted() {
            // The Node goes first, or DaemonSets would replace its pods.
            try await attempt { try await delete(Node.key(name: host)) }
            var bound = ListOptions()
            bound.fieldSelector = "spec.nodeName=\(host)"
            for pod in try await site.list(Pod.groupKind, bound).items {
                try await attempt { try await delete(pod.key) }
            }
        }
        if let failure { throw failure }
    }

    /// Deletes without a grace period, whose end only the revoked kubelet would confirm.
    private func delete(_ key: ObjectKey) async throws {
        guard try await site.find(key) != nil else { return }
        var options = DeleteOptions()
        options.gracePeriodSeconds = 0
        try await site.delete(key, options)
        logger.notice("deleted an object of a revoked host", metadata: ["object": "\(key)"])
    }
}
