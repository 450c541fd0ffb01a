import APIMachinery
public import APIServer
import CorbelAPI
public import Effects
import HostRegistration
public import ResourceClient

/// Notices that a user opens or tries to approve an update that has no forecast yet, and annotates it. Whichever hub
/// leads then makes that forecast before those of the other clusters.
public struct ForecastRequests: RequestHandler {
    fileprivate static let annotation = "corbel.dev/forecast-requested"
    /// A hub without a backlog has made the forecast by then, and needs no annotation.
    private static let delay = Duration.seconds(2)

    private let next: any RequestHandler
    private let client: any ResourceClient
    private let time: any TimeSource
    /// The updates, with the uptimes of their requests.
    private let requests = AsyncStream.makeStream(
        of: (ObjectKey, Duration).self, bufferingPolicy: .bufferingNewest(100))

    /// - Parameter client: A client that acts as the server itself.
    public init(_ next: any RequestHandler, client: any ResourceClient, time: any TimeSource) {
        self.next = next
        self.client = client
        self.time = time
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        let response = await next.handle(request)
        guard HostIdentity(request.user) == nil, request.path.contains("/clusterupdates/"),
            case .document(let document) = response, document.status == 200 || document.status == 422
        else { return response }
        let info = RequestInfo(request)
        requests.continuation.yield((ClusterUpdate.key(namespace: info.namespace, name: info.name), time.uptime))
        return response
    }

    /// Writes the annotations until it is cancelled. A request that is lost only leaves the update in its place.
    public func run() async throws {
        for await (key, uptime) in requests.stream {
            try await time.sleep(for: max(.zero, uptime + Self.delay - time.uptime))
            guard let update = try? await client.find(key).map({ ClusterUpdate($0) }), update.needsForecast,
                !update.isForecastRequested
            else { continue }
            let patch = ClusterUpdate.mergePatch { $0.annotations = [Self.annotation: "true"] }
            _ = try? await client.patch(
                key, .merge, patch, subresource: nil, WriteOptions(fieldManager: "corbel-forecast"))
        }
    }
}

extension ClusterUpdate {
    /// Whether a user has waited for the forecast.
    var isForecastRequested: Bool { annotation(ForecastRequests.annotation) != nil }
}
