public import APIServer
import CorbelAPI
public import HTTPServer
public import Logging

/// Serves `/metrics` over plain HTTP to everybody, as Prometheus' node exporter does.
public struct MetricsEndpoint: RequestHandler, Authenticator {
    let gauges: @Sendable () async -> [Metric]

    public init(gauges: @escaping @Sendable () async -> [Metric]) {
        self.gauges = gauges
    }

    /// Runs until it is cancelled.
    public func serve(on address: String, port: Int, logger: Logger) async throws {
        var configuration = HTTPServer.Configuration.plaintext(host: address, port: port)
        configuration.bodyLimit = 1 << 10
        try await HTTPServer(configuration, handler: self, authenticator: self, logger: logger).run()
    }

    public func authenticate(certificate: [UInt8]?, bearerToken: String?) async throws -> UserInfo { .anonymous }

    public func handle(_ request: APIRequest) async -> APIResponse {
        guard request.method == "GET", request.path == "/metrics" else {
            return .failure(StatusError(.notFound, "this port serves only GET /metrics"))
        }
        return MetricsPage.response(await gauges().map(\.text).joined())
    }
}
