import APIServer
import CorbelAPI
import HTTPServer
import Logging

/// Serves `/metrics` over plain HTTP to everybody, as Prometheus' node exporter does.
struct MetricsEndpoint: RequestHandler, Authenticator {
    let gauges: @Sendable () async -> [Metric]

    /// Runs until it is cancelled.
    func serve(on address: String, port: Int, logger: Logger) async throws {
        var configuration = HTTPServer.Configuration.plaintext(host: address, port: port)
        configuration.bodyLimit = 1 << 10
        try await HTTPServer(configuration, handler: self, authenticator: self, logger: logger).run()
    }

    func authenticate(certificate: [UInt8]?, bearerToken: String?) async throws -> UserInfo { .anonymous }

    func handle(_ request: APIRequest) async -> APIResponse {
        guard request.method == "GET", request.path == "/metrics" else {
            return .failure(StatusError(.notFound, "this port serves only GET /metrics"))
        }
        return MetricsPage.response(await gauges().map(\.text).joined())
    }
}
