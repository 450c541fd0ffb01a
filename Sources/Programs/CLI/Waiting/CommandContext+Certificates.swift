import APIMachinery
import CorbelAPI
import Effects
import KubeClient
import PKI
import Planning
import Reports
import ResourceClient

extension CommandContext {
    /// Creates the request, waits for the site's response, and deletes the request again.
    func certificate(
        for request: AccessRequest, _ key: PrivateKey, _ client: KubeClient, timeout: Duration
    ) async throws -> [UInt8] {
        let created = try await create(try request.signingRequest(for: key), client)
        let name = request.cluster.name
        let timeoutError = UserFacingError(
            "the site of \(name) has not responded within \(DurationArgument(timeout))",
            hint:
                "run `corbel check \(name) -n \(request.cluster.namespace)` to see whether the site is reachable")
        let waiter = ObjectWaiter(
            client: client, time: time, progress: progress, timeout: timeout, timeoutError: timeoutError,
            subject: "a certificate from the site of \(name)")
        do {
            let certificate = try await waiter.wait(for: created.key) {
                try AccessRequest.certificate(in: $0, from: name)
            }
            await deleteRequest(created, client)
            return certificate
        } catch {
            await deleteRequest(created, client)
            throw error
        }
    }

    private func create(
        _ request: CertificateSigningRequest, _ client: KubeClient
    ) async throws -> CertificateSigningRequest {
        do {
            return try await client.create(request, by: ObjectApplier.fieldManager)
        } catch let error as StatusError where error.reason == .forbidden {
            throw UserFacingError(
                error.message,
                hint: "this requires a role in the project, such as edit, and the ClusterRole site-access: ask an "
                    + "administrator of the hub")
        }
    }

    /// Deletes the request on a best-effort basis. A leftover request contains only a public key.
    private func deleteRequest(_ request: CertificateSigningRequest, _ client: KubeClient) async {
        do {
            try await client.delete(request.key, DeleteOptions())
        } catch let error as StatusError where error.reason == .forbidden {
            // The ClusterRole site-access does not include this. The hub deletes the request later.
        } catch {
            progress.event(
                "the request \(request.name) could not be deleted: \(UserFacingError(diagnosing: error).message)"
            )
        }
    }
}
