public import APIServer
public import CorbelAPI
public import Effects

/// Records every request that changes something or is refused, before its response is sent. The only exception is a
/// host's report about itself, unless it fails.
///
/// It precedes all other handlers, so that it sees both the client and the user that the client impersonates.
public struct AuditHandler: RequestHandler {
    private let next: any RequestHandler
    private let log: AuditLog
    private let time: any TimeSource
    private let readOnlyPaths: Set<String>
    private let limits: AuditRateLimits

    /// - Parameters:
    ///   - readOnlyPaths: Paths whose requests change nothing that is kept, whatever their method.
    ///   - hostGroup: The group of hosts, whose lines are limited whatever the outcome of their requests.
    public init(
        _ next: any RequestHandler, log: AuditLog, time: any TimeSource, readOnlyPaths: Set<String> = [],
        hostGroup: String
    ) {
        self.next = next
        self.log = log
        self.time = time
        self.readOnlyPaths = readOnlyPaths
        limits = AuditRateLimits(hostGroup: hostGroup, time: time)
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        let changes = RequestInfo(request).isMutating && !readOnlyPaths.contains(request.path)
        if changes {
            do {
                try await log.requireWorking()
            } catch let error as StatusError {
                return .failure(error)
            } catch {
                return .failure(StatusError(.internalError, "unexpected error: \(error)"))
            }
        }
        let response = await next.handle(request)
        await record(request, response, changes: changes)
        return response
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        let response = await next.refuse(request, because: error)
        await record(request, response, changes: false)
        return response
    }

    /// Whether a host writes the status of its own EdgeHost. Every host does so once an hour, and in a large fleet
    /// these lines would soon displace all others.
    private static func isReport(_ request: APIRequest) -> Bool {
        let info = RequestInfo(request)
        let host = EdgeHost.definition
        return (info.group, info.resource, info.subresource) == (host.group, host.plural, "status")
            && request.user.name == EdgeHost.userName(namespace: info.namespace, name: info.name)
    }

    private func record(_ request: APIRequest, _ response: APIResponse, changes: Bool) async {
        var (code, reason, name) = (200, "", "")
        var isConnection = false
        switch response {
        case .document(let document): (code, reason, name) = (document.status, document.reason, document.objectName)
        case .stream: isConnection = RequestInfo(request).resource.isEmpty
        case .content: break
        }
        let isRefused = code == 401 || code == 403
        guard changes || isRefused, code != 200 || !Self.isReport(request) else { return }
        let record = AuditRecord(request, code: code, reason: reason, name: name, at: time.now)
        guard limits.allow(record, of: request.user, isChange: code < 400 && !isConnection) else {
            return await log.omit()
        }
        await log.record(record)
    }
}

/// The limits on the number of lines: of all anonymous users together and of each host, whatever the outcome of
/// their requests, and of each known user for requests that change nothing: those that fail, and connections to sites.
/// Lines beyond a limit are only counted, so that a flood does not displace others.
private struct AuditRateLimits: Sendable {
    let hostGroup: String
    private let anonymousLimiter: RateLimiter
    private let hostLimiter: RateLimiter
    private let userLimiter: RateLimiter

    init(hostGroup: String, time: any TimeSource) {
        self.hostGroup = hostGroup
        anonymousLimiter = RateLimiter(200, perSecond: 20, time: time)
        // The host that leads a site writes every few seconds during an update. A stolen certificate is
        // valid for a month.
        hostLimiter = RateLimiter(1000, perSecond: 1, userLimit: 100_000, time: time)
        userLimiter = RateLimiter(200, perSecond: 20, time: time)
    }

    func allow(_ record: AuditRecord, of user: UserInfo, isChange: Bool) -> Bool {
        let isHost = user.groups.contains(hostGroup)
        let limit = user.isAnonymous ? anonymousLimiter : isHost ? hostLimiter : isChange ? nil : userLimiter
        guard let limit else { return true }
        // A long line counts as several.
        let lines = 1 + record.json.encoded.count / 1024
        return limit.take(Double(lines), of: user.isAnonymous ? "" : user.name) == nil
    }
}
