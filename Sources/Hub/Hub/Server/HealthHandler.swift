import APIServer
import Audit
import CorbelAPI
import Logging
import ResourceStore
import Synchronization

/// Serves `/livez`, `/healthz` and `/readyz`, as kube-apiserver does. `?verbose` adds a line for each check, and a
/// further path segment selects a single check.
final class HealthHandler: RequestHandler {
    struct Check {
        var name: String
        /// Why the check fails; `nil` if it passes.
        var problem: String?
    }

    private let store: any ResourceStore
    private let audit: AuditLog
    private let logger: Logger
    /// Whether the store's current outage has been logged.
    private let isOutageLogged = Atomic(false)

    init(store: any ResourceStore, audit: AuditLog, logger: Logger) {
        self.store = store
        self.audit = audit
        self.logger = logger
    }

    func handle(_ request: APIRequest) async -> APIResponse {
        let parts = request.path.split(separator: "/").map(String.init)
        guard let page = parts.first, ["livez", "healthz", "readyz"].contains(page), parts.count <= 2 else {
            return .failure(StatusError(.notFound, "the server could not find the requested resource"))
        }
        guard ["GET", "HEAD"].contains(request.method) else {
            return .failure(StatusError(.methodNotAllowed, "health checks accept only GET and HEAD"))
        }
        var checks = [Check(name: "ping")]
        if page == "readyz" { checks += await readinessChecks() }
        if parts.count == 2 {
            guard let check = checks.first(where: { $0.name == parts[1] }) else {
                return .failure(StatusError(.notFound, "there is no check \(parts[1])"))
            }
            checks = [check]
        }
        return response(checks, page: page, isVerbose: request.query.contains { $0.name == "verbose" })
    }

    /// Returns the results of the checks that only `/readyz` has.
    func readinessChecks() async -> [Check] { [await storeCheck(), await auditCheck()] }

    private func storeCheck() async -> Check {
        do {
            try await store.checkReadiness()
            if isOutageLogged.exchange(false, ordering: .relaxed) { logger.notice("the store is ready again") }
            return Check(name: "store")
        } catch {
            // Anonymous clients can call this, so the error goes only to the log, once per outage.
            if !isOutageLogged.exchange(true, ordering: .relaxed) {
                logger.warning("the store is not ready", metadata: ["error": "\(error)"])
            }
            return Check(name: "store", problem: "reason withheld")
        }
    }

    /// The hub rejects all writes while it cannot append to the audit log, such as on a full disk. The reason is not
    /// withheld, because every rejected write returns it too.
    private func auditCheck() async -> Check {
        do {
            try await audit.requireWritable()
            return Check(name: "audit")
        } catch {
            return Check(name: "audit", problem: "\(error)")
        }
    }

    private func response(_ checks: [Check], page: String, isVerbose: Bool) -> APIResponse {
        let hasFailed = checks.contains { $0.problem != nil }
        guard isVerbose || hasFailed else { return text("ok") }
        let lines = checks.map { check in
            check.problem.map { "[-]\(check.name) failed: \($0)\n" } ?? "[+]\(check.name) ok\n"
        }
        return text(
            lines.joined() + "\(page) check \(hasFailed ? "failed" : "passed")\n", status: hasFailed ? 503 : 200)
    }

    private func text(_ text: String, status: Int = 200) -> APIResponse {
        .document(.init(status: status, contentType: "text/plain; charset=utf-8", body: Array(text.utf8)))
    }
}
