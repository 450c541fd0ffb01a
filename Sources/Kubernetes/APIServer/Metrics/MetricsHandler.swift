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
        let began = time.uptime
        return counted(await next.handle(request), info, since: began)
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        let began = time.uptime
        return counted(await next.refuse(request, because: error), RequestInfo(request), since: began)
    }

    private func counted(_ response: APIResponse, _ info: RequestInfo, since began: Duration) -> APIResponse {
        switch response {
        case .document(let document):
            metrics.count(info, code: document.status, took: time.uptime - began)
            return response
        case .content:
            metrics.count(info, code: 200, took: nil)
            return response
        case .stream(let contentType, let produce):
            // Any other stream of a resource is a list that is too long for one piece.
            if info.verb != "watch", !info.resource.isEmpty {
                return .stream(contentType: contentType) { [metrics, time] writer in
                    defer { metrics.count(info, code: 200, took: time.uptime - began) }
                    try await produce(writer)
                }
            }
            metrics.count(info, code: 200, took: nil)
            return .stream(contentType: contentType) { [metrics] writer in
                metrics.watch(info, by: 1)
                defer { metrics.watch(info, by: -1) }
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
    private let gauges: @Sendable () async -> [Gauge]

    /// - Parameter gauges: A closure that returns further gauges, called for each request to `/metrics`.
    public init(
        metrics: RequestMetrics, store: any ResourceStore, authorizer: any Authorizer,
        gauges: @escaping @Sendable () async -> [Gauge] = { [] }
    ) {
        self.metrics = metrics
        self.store = store
        self.authorizer = authorizer
        self.gauges = gauges
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        let attributes = PathAttributes(request)
        guard await authorizer.decide(attributes).isAllowed else { return .failure(attributes.refusal) }
        guard ["GET", "HEAD"].contains(request.method), request.path == "/metrics" else {
            return .failure(APIServer.noSuchPath)
        }
        // Metrics have to work during outages too: if the store does not answer, only its line is missing.
        let revision = try? await store.currentRevision()
        let ofStore = revision.map {
            [Gauge("corbel_store_revision", "The revision of the last write.", values: [([], Int($0.rawValue))])]
        }
        let text = metrics.text((ofStore ?? []) + (await gauges()))
        return .document(
            .init(contentType: "text/plain; version=0.0.4; charset=utf-8", body: Array(text.utf8)))
    }
}
