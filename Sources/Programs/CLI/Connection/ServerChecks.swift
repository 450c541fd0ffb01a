import APIMachinery
import CorbelAPI
import Effects
import Kubeconfig
import Reports

/// Checks of the server and of the client's credentials.
enum ServerChecks {
    /// The remaining validity below which a certificate causes a warning.
    static let warningThreshold = Duration.seconds(30 * 86_400)

    static func reachable(_ server: String, version: JSONValue) -> CheckResult {
        .ok("the server responds", "\(server), \(version["gitVersion"]?.stringValue ?? "unknown version")")
    }

    /// - Parameter response: The response to `/readyz`, in which the line of each failed check starts with `[-]`.
    static func ready(_ response: HTTPResponse) -> CheckResult {
        let name = "the server is ready"
        guard response.status != 200 else { return .ok(name) }
        let failed = String(repairing: response.body).split(whereSeparator: \.isNewline)
            .filter { $0.hasPrefix("[-]") }.map { $0.dropFirst("[-]".count) }.joined(separator: "; ")
        return .failure(
            name, failed.isEmpty ? "it responds with \(response.status)" : failed,
            hint: "see the log of `corbel serve`; if the disk is full, free some space")
    }

    static func certificate(until end: Timestamp?, now: Timestamp) -> CheckResult {
        let name = "the client certificate does not expire soon"
        guard let end else { return .ok(name, "the kubeconfig has no client certificate") }
        let remaining = HumanDuration.text(end - now)
        if end - now < warningThreshold {
            return .warning(name, "it expires in \(remaining), at \(end)", hint: KubeconfigLoader.renewalHint)
        }
        return .ok(name, "it expires in \(remaining)")
    }

    static func kinds(_ served: ResourceRegistry) -> CheckResult {
        let missing = ResourceRegistry.hub.definitions.filter { served[$0.groupKind]?.version != $0.version }
        let name = "the server serves the kinds that this version of corbel needs"
        guard !missing.isEmpty else { return .ok(name) }
        let names = missing.map { "\($0.kind) of \($0.groupVersion)" }.joined(separator: ", ")
        let hint = "run `corbel version` to compare the versions of corbel and the server"
        return .failure(name, "missing: \(names)", hint: hint)
    }
}
