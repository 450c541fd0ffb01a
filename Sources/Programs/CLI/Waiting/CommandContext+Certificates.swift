import CorbelAPI
import Effects
import KubeClient
import Operations
import Reports
import ResourceClient

extension CommandContext {
    /// Requests a kubeconfig, and shows progress until the site responds.
    func kubeconfig(
        for request: AccessRequest, _ client: KubeClient, timeout: Duration
    ) async throws -> IssuedKubeconfig {
        let name = request.cluster.name
        let timeoutError = UserFacingError(
            "the site of \(name) has not responded within \(DurationArgument(timeout))",
            hint:
                "run `corbel cluster check \(name) -n \(request.cluster.namespace)` to see if the site is reachable"
        )
        let waiter = ObjectWaiter(
            client: client, time: time, progress: progress, timeout: timeout, timeoutError: timeoutError,
            subject: "a certificate from the site of \(name)")
        return try await request.issue(with: client) { key in
            try await waiter.wait(for: key) { try AccessRequest.certificate(in: $0, from: name) }
        } onLeftover: { request, error in
            progress.event("the request \(request) could not be deleted: \(UserFacingError(diagnosing: error).message)")
        }
    }
}
