import APIMachinery
import CorbelAPI
import Effects

/// Checks of the server and of the client's credentials.
enum ServerChecks {
    /// The remaining validity below which a certificate causes a warning.
    static let renewalTime = Duration.seconds(30 * 86_400)

    static func reachable(_ server: String, version: JSONValue) -> CheckResult {
        .ok("the server answers", "\(server), \(version["gitVersion"]?.stringValue ?? "unknown version")")
    }

    /// - Parameter answer: The server's answer to `/readyz`. If it is not ready, this has a line for each of its own
    ///   checks, which begins with `[-]` if that fails.
    static func ready(_ answer: HTTPResponse) -> CheckResult {
        let what = "the server is ready"
        guard answer.status != 200 else { return .ok(what) }
        let failed = String(decoding: answer.body, as: UTF8.self).split(whereSeparator: \.isNewline)
            .filter { $0.hasPrefix("[-]") }.map { $0.dropFirst("[-]".count) }.joined(separator: "; ")
        return .failure(
            what, failed.isEmpty ? "it answers \(answer.status)" : failed,
            hint: "see the log of `corbel serve`; if the disk is full, free some space")
    }

    static func certificate(until end: Timestamp?, now: Timestamp) -> CheckResult {
        let what = "the client certificate does not expire soon"
        guard let end else { return .ok(what, "the kubeconfig has no client certificate") }
        let left = HumanDuration.text(end - now)
        if end - now < renewalTime {
            return .warning(what, "it expires in \(left), at \(end)", hint: ConnectionDiagnosis.renewalHint)
        }
        return .ok(what, "it expires in \(left)")
    }

    static func kinds(_ served: ResourceRegistry) -> CheckResult {
        let missing = ResourceRegistry.hub.definitions.filter { served[$0.groupKind]?.version != $0.version }
        let what = "the server serves the kinds that this version of corbel needs"
        guard !missing.isEmpty else { return .ok(what) }
        let names = missing.map { "\($0.kind) of \($0.groupVersion)" }.joined(separator: ", ")
        let hint = "run `corbel version` to compare the versions of corbel and the server"
        return .failure(what, "missing: \(names)", hint: hint)
    }
}
