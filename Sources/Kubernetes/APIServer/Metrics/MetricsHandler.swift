public import CorbelAPI
public import Effects
public import ResourceStore

/// Counts and times the requests that pass through it.
public struct MetricsHandler: RequestHandler {
    private let next: any RequestHandler
    private let metrics: RequestMetrics
    private let time: any TimeSource

    public init(_ next: any RequestHandler, metrics: RequestMetrics, time: any TimeSource) {
        self.next = next
        self.metrics = metrics
        self.time = time
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        let info = RequestInfo(request)
        let start = time.uptime
        return record(await next.handle(request), info, since: start)
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        let start = time.uptime
        return record(await next.refuse(request, because: error), RequestInfo(request), since: start)
    }

    private func record(_ response: APIResponse, _ info: RequestInfo, since start: Duration) -> APIResponse {
        switch response {
        case .document(let document):
            metrics.recordRequest(info, code: document.status, duration: time.uptime - start)
            return response
        case .content(let content):
            metrics.recordRequest(info, code: content.status, duration: nil)
            return response
        case .stream(let contentType, let produce):
            // Any other stream of a resource is a list that is too long for a single document.
            if info.verb != "watch", !info.resource.isEmpty {
                return .stream(contentType: contentType) { [metrics, time] writer in
                    defer { metrics.recordRequest(info, code: 200, duration: time.uptime - start) }
                    try await produce(writer)
                }
            }
            metrics.recordRequest(info, code: 200, duration: nil)
            return .stream(contentType: contentType) { [metrics] writer in
                metrics.adjustWatchers(info, by: 1)
                defer { metrics.adjustWatchers(info, by: -1) }
                try await produce(writer)
            }
        }
    }
}

/// `/metrics`, in Prometheus' text format.
public struct MetricsPage: RequestHandler {
    private let metrics: RequestMetrics
    private let store: any ResourceStore
    private let authorizer: any Authorizer
    private let gauges: @Sendable () async -> [Metric]

    /// - Parameter gauges: A closure that returns further gauges, called for each request to `/metrics`.
    public init(
        metrics: RequestMetrics, store: any ResourceStore, authorizer: any Authorizer,
        gauges: @escaping @Sendable () async -> [Metric] = { [] }
    ) {
        self.metrics = metrics
        self.store = store
        self.authorizer = authorizer
        self.gauges = gauges
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        let attributes = PathAttributes(request)
        guard await authorizer.decide(attributes).isAllowed else { return .failure(attributes.forbiddenError) }
        guard ["GET", "HEAD"].contains(request.method), request.path == "/metrics" else {
            return .failure(APIServer.noSuchPath)
        }
        // Metrics have to work during outages too: if the store is unavailable, only its gauge is missing.
        let revision = try? await store.currentRevision()
        let storeGauges = revision.map {
            [Metric("corbel_store_revision", "The revision of the last write.", values: [([], Int($0.rawValue))])]
        }
        return Self.response(metrics.text((storeGauges ?? []) + (await gauges())))
    }

    /// Returns the response with a text in Prometheus' format.
    public static func response(_ text: String) -> APIResponse {
        .document(.init(contentType: "text/plain; version=0.0.4; charset=utf-8", body: Array(text.utf8)))
    }
}
