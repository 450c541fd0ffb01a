import APIMachinery
import ClusterControllers
import CorbelAPI
import Effects
import Logging
import ResourceClient
import Revisions
import SiteServices

/// Applies the objects of planned revisions to the site's API server as a dry run, and tells the hub its verdicts. The
/// hub requests the site's workloads in the same way.
struct DryRunner: Sendable {
    /// The time after which the remaining objects get no verdict. The hub waits a little longer.
    private static let timeLimit = Duration.seconds(15)

    let hubURL: String
    /// Returns a client of the hub. It changes with every renewal of the host's certificate.
    let httpClient: @Sendable () async -> any HTTPClient
    /// Returns a client with administrator access to the site; `nil` if this host has none, or the site is not ready.
    let site: @Sendable () async throws -> (any ResourceClient)?
    let time: any TimeSource
    let logger: Logger

    /// Claims the request that the hub has offered, and performs it unless another host was faster.
    func perform(id: String) async {
        do {
            var message: JSONValue = ["id": .string(id)]
            guard let client = try await site(), let request = try await exchange(message) else { return }
            if let objects = request["objects"]?.arrayValue {
                let results = try await verdicts(on: objects.map { Unstructured(json: $0) }, at: client)
                message["verdicts"] = .array(results.map(\.json))
            } else {
                message["workloads"] = try await workloads(at: client).json
            }
            _ = try await exchange(message)
        } catch {
            // Plans do without the site, and say so.
            logger.debug("cannot perform a dry run", metadata: ["error": "\(error)"])
        }
    }

    private func workloads(at site: any ResourceClient) async throws -> SiteWorkloads {
        do {
            return try await WorkloadReporter(site: site).report()
        } catch let error as StatusError {
            return SiteWorkloads(omittedBecause: "its host cannot read them: \(error.message)")
        }
    }

    /// Returns the hub's response; `nil` if another host has the request, or the hub no longer waits.
    private func exchange(_ message: JSONValue) async throws -> JSONValue? {
        let request = HTTPRequest(
            "POST", hubURL + DryRunVerdict.path, headers: [HTTPRequest.Header("Content-Type", "application/json")],
            body: message.encoded)
        let response = try await httpClient().send(request, limit: 16 << 20)
        if response.status == 409 { return nil }
        let json = try JSONValue(parsing: response.body)
        guard response.status == 200 else { throw StatusError(json: json) }
        return json
    }

    private func verdicts(on objects: [Unstructured], at site: any ResourceClient) async throws -> [DryRunVerdict] {
        var options = WriteOptions(fieldManager: LayerReconciler.fieldManager)
        (options.force, options.isDryRun) = (true, true)
        let deadline = time.uptime + Self.timeLimit
        var verdicts: [DryRunVerdict] = []
        for object in objects where time.uptime < deadline {
            // An error could reveal the content of a Secret, so the site does not rely on the hub to leave them out.
            guard !object.hasKind(Secret.groupKind) else {
                verdicts.append(.unknown)
                continue
            }
            do {
                _ = try await site.patch(object.key, .apply, object.json, subresource: nil, options)
                verdicts.append(.accepted)
            } catch let error as StatusError {
                verdicts.append(DryRunVerdict(error))
            }
        }
        return verdicts
    }
}
