import APIMachinery
import ClusterControllers
import CorbelAPI
import Effects
import Logging
import ResourceClient
import Revisions

/// Applies the objects of planned revisions to the site's API server as a dry run, and tells the hub its verdicts. The
/// hub requests the site's workloads in the same way.
struct DryRunner: Sendable {
    /// The time after which the remaining objects get no verdict. The hub waits a little longer.
    private static let timeLimit = Duration.seconds(15)

    let hubURL: String
    /// Returns a client of the hub. It changes with every renewal of the host's certificate.
    let httpClient: @Sendable () async -> any HTTPClient
    let site: any ResourceClient
    let time: any TimeSource
    let logger: Logger

    /// Runs until it is cancelled.
    func run() async throws {
        var message: JSONValue = [:]
        while true {
            let request = try await exchange(message)
            message = [:]
            guard let id = request["id"] else { continue }
            if let objects = request["objects"]?.arrayValue {
                let verdicts = try await verdicts(on: objects.map { Unstructured(json: $0) })
                message = ["id": id, "verdicts": .array(verdicts.map(\.json))]
            } else if request["workloads"] != nil {
                message = ["id": id, "workloads": try await workloads().json]
            }
        }
    }

    private func workloads() async throws -> SiteWorkloads {
        do {
            return try await WorkloadReporter(site: site).report()
        } catch let error as StatusError {
            return SiteWorkloads(omittedBecause: "its leader cannot read them: \(error.message)")
        }
    }

    /// Sends the last verdicts, and returns the next request. The hub holds its response until it has one.
    private func exchange(_ message: JSONValue) async throws -> JSONValue {
        let request = HTTPRequest(
            "POST", hubURL + DryRunVerdict.path, headers: [HTTPRequest.Header("Content-Type", "application/json")],
            body: message.encoded, timeout: .seconds(300))
        let earliestRetry = time.uptime + .seconds(30)
        do {
            let response = try await httpClient().send(request, limit: 16 << 20)
            if response.status == 200, let json = try? JSONValue(parsing: response.body), json["id"] != nil {
                return json
            }
        } catch let error as StatusError {
            // The link reports an unreachable hub, and plans do without the site.
            logger.debug("cannot wait for dry runs", metadata: ["error": "\(error.message)"])
        }
        if time.uptime < earliestRetry { try await time.sleep(for: earliestRetry - time.uptime) }
        return [:]
    }

    func verdicts(on objects: [Unstructured]) async throws -> [DryRunVerdict] {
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
