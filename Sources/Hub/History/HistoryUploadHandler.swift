public import APIServer
import CorbelAPI
import Effects
public import HostRegistration
import ResourceClient

/// Takes the events and the usage that a host has recorded, at ``UsageHistory/uploadPath``.
public struct HistoryUploadHandler: RequestHandler {
    /// Thirty days of usage and a full timeline are less.
    private static let bodyLimit = 512 << 10

    private let timeline: TimelineWriter
    private let authorizer: any Authorizer
    private let budget: HostWriteBudget

    public init(timeline: TimelineWriter, authorizer: any Authorizer, budget: HostWriteBudget) {
        self.timeline = timeline
        self.authorizer = authorizer
        self.budget = budget
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        await .catching {
            let host = try await sender(of: request)
            guard request.method == "POST", request.body.count <= Self.bodyLimit,
                let body = try? JSONValue(parsing: request.body)
            else { throw StatusError(.badRequest, "the request must be a POST of at most 512 KiB of JSON") }
            try await store(body, of: host, user: request.user.name)
            return .document(.init(body: JSONValue.object([:]).encoded))
        }
    }

    private func sender(of request: APIRequest) async throws -> Unstructured {
        let identity = HostIdentity(request.user)
        let attributes = RequestAttributes(
            user: request.user, verb: "update", resource: EdgeHost.definition.groupResource, subresource: "status",
            namespace: identity?.namespace ?? "", name: identity?.name ?? "")
        guard let identity, await authorizer.allows(attributes) else {
            throw StatusError(.forbidden, "only hosts may send their history")
        }
        return try await timeline.client.get(EdgeHost.key(namespace: identity.namespace, name: identity.name))
    }

    private func store(_ body: JSONValue, of host: Unstructured, user: String) async throws {
        let now = timeline.time.now
        try await timeline.change(UsageHistory.self, of: host) { history in
            history.series = history.series.merging(UsageSeries(json: body["usage"] ?? [:]), now: now)
            try budget.spend(on: history.json, by: user)
        }
        // A host cannot speak for a person, or for another host.
        let events = (body["events"]?.arrayValue ?? []).map { TimelineEvent(json: $0) }.compactMap {
            sent -> TimelineEvent? in
            guard let time = sent.time, sent.category != .action else { return nil }
            var event = TimelineEvent(sent.category, sent.message, severity: sent.severity, at: time)
            event.host = host.name
            return event
        }
        guard !events.isEmpty, let name = EdgeHost(host).consumerCluster,
            let cluster = try await timeline.client.find(EdgeCluster.key(namespace: host.namespace, name: name))
        else { return }
        try await timeline.change(Timeline.self, of: cluster) { stored in
            stored.events = stored.events.adding(events, now: now)
            try budget.spend(on: stored.json, by: user)
        }
    }
}
