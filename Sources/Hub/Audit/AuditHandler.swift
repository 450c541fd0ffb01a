public import APIServer
public import CorbelAPI
public import Effects

/// Records every request that changes something or is denied, before its response is sent. The exceptions are a
/// host's successful update of its own status, and routine requests. It also records who reads a host's recovery key.
///
/// It precedes impersonation, so that it sees both the client and the user that the client impersonates.
public struct AuditHandler: RequestHandler {
    private let next: any RequestHandler
    private let log: AuditLog
    private let time: any TimeSource
    private let readOnlyPaths: Set<String>
    private let isRoutine: @Sendable (APIRequest, _ code: Int) -> Bool
    private let limits: AuditRateLimits

    /// - Parameters:
    ///   - readOnlyPaths: Paths whose requests change no stored data, whatever their method.
    ///   - isRoutine: Whether a request is left out. Those with rejected credentials never are.
    ///   - hostGroup: The group of hosts, whose lines are limited whatever the outcome of their requests.
    public init(
        _ next: any RequestHandler, log: AuditLog, time: any TimeSource, readOnlyPaths: Set<String> = [],
        isRoutine: @escaping @Sendable (APIRequest, _ code: Int) -> Bool = { _, _ in false }, hostGroup: String
    ) {
        self.next = next
        self.log = log
        self.time = time
        self.readOnlyPaths = readOnlyPaths
        self.isRoutine = isRoutine
        limits = AuditRateLimits(hostGroup: hostGroup, time: time)
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        // `kubectl exec` starts with a GET.
        let isMutating =
            RequestInfo(request).isMutating && !readOnlyPaths.contains(request.path) || request.header("upgrade") != nil
        if isMutating {
            do {
                try await log.requireWritable()
            } catch let error as StatusError {
                return .failure(error)
            } catch {
                return .failure(StatusError(.internalError, "unexpected error: \(error)"))
            }
        }
        let response = await next.handle(request)
        if case .document(let document) = response, isRoutine(request, document.status) { return response }
        let revealsKey = !isMutating && Self.mayRevealRecoveryKey(request, response)
        await record(request, response, isMutating: isMutating || revealsKey)
        if revealsKey, (try? await log.requireWritable()) == nil {
            return .failure(StatusError(.serviceUnavailable, "the audit log cannot record who reads a recovery key"))
        }
        return response
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        let response = await next.refuse(request, because: error)
        await record(request, response, isMutating: false)
        return response
    }

    /// A list or a watch of Secrets has the keys too.
    private static func mayRevealRecoveryKey(_ request: APIRequest, _ response: APIResponse) -> Bool {
        guard RequestInfo(request).resource == Secret.definition.plural else { return false }
        guard case .document(let document) = response else { return true }
        return document.status == 200 && document.body.contains(ObjectName.recoveryKey(ofHost: "").utf8)
    }

    /// Whether a host writes the status of its own EdgeHost. Every host does so at each boot, and in a large fleet
    /// these lines would soon displace all others.
    private static func isOwnStatusUpdate(_ request: APIRequest) -> Bool {
        let info = RequestInfo(request)
        let host = EdgeHost.definition
        return (info.group, info.resource, info.subresource) == (host.group, host.plural, "status")
            && request.user.name == EdgeHost.userName(namespace: info.namespace, name: info.name)
    }

    /// Whether a connection lets its user change a site. Its line is never omitted, like that of any other change.
    private static func runsCommands(_ request: APIRequest) -> Bool {
        let segments = request.path.split(separator: "/")
        return segments.first == "sites" && !["log", "journal", "diagnosis", "processes"].contains(segments.last)
            || segments.starts(with: ["sites", "v1alpha1", "screens"])
    }

    private func record(_ request: APIRequest, _ response: APIResponse, isMutating: Bool) async {
        var (code, reason, name) = (200, "", "")
        var isConnection = false
        switch response {
        case .document(let document): (code, reason, name) = (document.status, document.reason, document.objectName)
        case .stream: isConnection = RequestInfo(request).resource.isEmpty && !Self.runsCommands(request)
        case .content: break
        }
        let isDenied = code == 401 || code == 403
        guard isMutating || isDenied, code != 200 || !Self.isOwnStatusUpdate(request) else { return }
        var request = request
        if case .document(let document) = response, let user = document.signedInUser { request.user = user }
        let record = AuditRecord(request, code: code, reason: reason, name: name, at: time.now)
        guard limits.allow(record, of: request.user, isChange: code < 400 && !isConnection) else {
            return await log.omit()
        }
        await log.record(record)
    }
}
