public import APIServer
import CorbelAPI
import HostRegistration

/// Puts the changes that people make to a cluster, its hosts, updates, snapshots and restores into its Timeline.
public struct ActionRecorder: RequestHandler {
    private static let kinds = [
        EdgeCluster.definition, EdgeHost.definition, ClusterUpdate.definition, EtcdSnapshot.definition,
        ClusterRestore.definition,
    ]

    private let next: any RequestHandler
    private let timeline: TimelineWriter

    public init(_ next: any RequestHandler, timeline: TimelineWriter) {
        self.next = next
        self.timeline = timeline
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        guard request.method != "GET", HostIdentity(request.user) == nil, request.parameter("dryRun") == nil,
            case let info = RequestInfo(request), info.isMutating,
            let definition = Self.kinds.first(where: { $0.group == info.group && $0.plural == info.resource })
        else { return await next.handle(request) }
        var key = ObjectKey(definition.groupKind, namespace: info.namespace, name: info.name)
        // Afterwards, a deleted object no longer tells its cluster.
        let cluster = info.verb == "delete" ? try? await timeline.cluster(of: key) : nil
        let response = await next.handle(request)
        guard case .document(let document) = response, document.status < 300, info.verb != "deletecollection" else {
            return response
        }
        if key.name.isEmpty { key.name = document.objectName }
        let isMerge = request.contentType == "application/merge-patch+json"
        let patch = isMerge ? try? JSONValue(parsing: request.body) : nil
        // The second write of one edit only hands its fields to their manager.
        if patch?["metadata", "managedFields"] != nil, patch?["spec"] == nil { return response }
        let action = document.status == 201 ? "created" : patch.flatMap(Self.action(of:)) ?? info.pastTense
        let update = key.kind == ClusterUpdate.groupKind ? try? JSONValue(parsing: document.body) : nil
        let title = update.flatMap { ClusterUpdate(json: $0).plan.title }
        let object = title.map { "update \"\($0)\"" } ?? "\(definition.kind) \(key.name)"
        timeline.record(actionOf: request.user.name, "\(action) the \(object)", in: cluster ?? key)
        return response
    }

    /// Returns what a merge patch does, without its values, such as "approved" or "changed spec.pools of".
    static func action(of patch: JSONValue) -> String? {
        let switches = [
            ("aborted", "aborted", nil), ("paused", "paused", "resumed"), ("revoked", "revoked", nil),
            ("maintenance", "started the maintenance of", "ended the maintenance of"),
        ]
        if patch["spec", "approval"]?.objectValue != nil { return "approved" }
        if patch["spec", "revertApproval"]?.objectValue != nil { return "reverted an update of" }
        let spec = Array(patch["spec"]?.objectValue?.keys ?? [])
        if let (name, on, off) = switches.first(where: { spec == [$0.0] }),
            let verb = patch["spec", name] == true ? on : off
        {
            return verb
        }
        let metadata = ["labels", "annotations"].flatMap { patch["metadata", $0]?.objectValue?.keys ?? [] }
        if let request = HostRequest.Kind.allCases.first(where: { metadata == ["corbel.dev/\($0.rawValue)"] }) {
            return "sent \(request == .erase ? "an" : "a") \(request.rawValue) request to"
        }
        let fields = spec.map { "spec.\($0)" } + metadata
        return fields.isEmpty ? nil : "changed \(fields.prefix(5).joined(separator: ", ")) of"
    }
}

extension RequestInfo {
    /// What a successful request has done, for a sentence.
    public var pastTense: String { verb == "create" ? "created" : verb.hasPrefix("delete") ? "deleted" : "changed" }
}
