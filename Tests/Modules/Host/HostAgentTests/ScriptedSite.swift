import CorbelAPI
import Effects
import Synchronization
import TestSupport

@testable import SiteServices

/// The responses of a site that has a cluster with an endpoint, and the lease of its leaders.
final class ScriptedSite: Sendable {
    let isReachable = Mutex(true)
    /// Whether requests hang without a response.
    let hangs = Mutex(false)
    let endpoint: Mutex<String>
    /// Patches of the lease wait for this signal.
    let patchGate = Mutex<Signal?>(nil)
    private let stored = Mutex(Lease(namespace: SiteLeader.lease.namespace, name: SiteLeader.lease.name))

    init(endpoint: String) {
        self.endpoint = Mutex(endpoint)
        stored.withLock { $0.resourceVersion = "1" }
    }

    var lease: Lease { stored.withLock { $0 } }

    /// Commands that succeed, except for the first attempts to delete an address.
    static func commands(failedDeletions: Int = 0) -> RecordedCommands {
        let deletions = Mutex(0)
        return RecordedCommands { command in
            if command.arguments.contains("show") {
                return CommandResult(.exited(0), output: Array(#"[{"ifname": "eth0"}]"#.utf8))
            }
            guard command.arguments.contains("delete") else { return CommandResult(.exited(0)) }
            let number = deletions.withLock { deletions in
                deletions += 1
                return deletions
            }
            return CommandResult(.exited(number > failedDeletions ? 0 : 1))
        }
    }

    func response(to request: HTTPRequest) async throws -> HTTPResponse {
        let isWatch = request.url.contains("watch=true")
        if hangs.withLock({ $0 }) || isWatch && !request.url.contains("/leases") { await Signal().wait() }
        try Task.checkCancellation()
        guard isReachable.withLock({ $0 }), !request.url.contains("hub.example") else {
            throw StatusError(.serviceUnavailable, "no connection")
        }
        if isWatch {
            try await until { lease.holder.isEmpty }
            let event: JSONValue = ["type": "MODIFIED", "object": lease.json]
            return HTTPResponse(status: 200, body: Array((event.encodedText + "\n").utf8))
        }
        if request.url.contains("/leases/") { return HTTPResponse(try await lease(after: request).json) }
        if request.url.contains("/customresourcedefinitions/") {
            return HTTPResponse(["metadata": ["annotations": ["corbel.dev/version": "99.0.0"]]])
        }
        var cluster = EdgeCluster(namespace: "default", name: "edge")
        cluster.spec = ["network": ["controlPlaneEndpoint": ["host": .string(endpoint.withLock { $0 })]]]
        // The reconcilers list all namespaces, and so have nothing to do.
        let items = request.url.contains("/namespaces/default/edgeclusters") ? [cluster.json] : []
        return HTTPResponse(["metadata": ["resourceVersion": "1"], "items": .array(items)])
    }

    private func lease(after request: HTTPRequest) async throws -> Lease {
        if request.method == "GET" { return lease }
        if request.method == "PATCH" { await patchGate.withLock { $0 }?.wait() }
        let body = Lease(json: try JSONValue(parsing: request.body))
        return try stored.withLock { lease in
            let version = lease.resourceVersion
            if request.method == "PATCH" {
                for (name, value) in body.annotations { lease.annotations[name] = value }
            } else {
                guard body.resourceVersion == version else { throw StatusError(.conflict, "the lease has changed") }
                lease = body
            }
            lease.resourceVersion = String((Int(version) ?? 0) + 1)
            return lease
        }
    }
}
