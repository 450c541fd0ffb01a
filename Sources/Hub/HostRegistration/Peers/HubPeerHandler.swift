public import APIServer
public import CorbelAPI
import HubSync

/// Serves the other hubs of the same store. It passes nothing on to a third hub.
///
///     POST /peers/v1alpha1/messages   {"namespace", "name", "message"} for the control-plane hosts of a cluster,
///                                     or for one host if the message is `serve`; 204 if none has a session here
///     ANY  /peers/v1alpha1/requests?path=&id=&user=&group=   the request of a host, from ``ForwardingHandler``
public struct HubPeerHandler: RequestHandler {
    public static let pathPrefix = "/peers/v1alpha1/"
    public static let messagesPath = pathPrefix + "messages"
    public static let requestsPath = pathPrefix + "requests"

    /// The subject of a hub's client certificate. Both names are reserved, and have no role.
    public static let user = UserInfo(name: "corbel:hub", groups: ["corbel:hubs"])

    private let next: any RequestHandler
    private let sessions: HostSessions

    /// - Parameter next: Handles and authorizes the requests of hosts.
    public init(_ next: any RequestHandler, sessions: HostSessions) {
        self.next = next
        self.sessions = sessions
    }

    /// Returns the error for a user who is not a hub; `nil` for a hub.
    public static func refusal(of sender: UserInfo) -> StatusError? {
        if sender.name == user.name, Set(user.groups).isSubset(of: sender.groups) { return nil }
        return StatusError(.forbidden, "only the other hubs of the same store may use this path")
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        if let refusal = Self.refusal(of: request.user) { return .failure(refusal) }
        switch request.path {
        case Self.messagesPath: return push(request)
        case Self.requestsPath: return await handleForwarded(request)
        default: return .failure(StatusError(.notFound, "the server could not find the requested resource"))
        }
    }

    private func push(_ request: APIRequest) -> APIResponse {
        let body = (try? JSONValue(parsing: request.body)) ?? .null
        guard let message = HubMessage(json: body["message"] ?? .null), message.isOffer else {
            return .failure(StatusError(.badRequest, "message.type: must be connect, serve or dryRun"))
        }
        let kind = if case .serve = message { EdgeHost.groupKind } else { EdgeCluster.groupKind }
        let target = ObjectKey(
            kind, namespace: body["namespace"]?.stringValue ?? "", name: body["name"]?.stringValue ?? "")
        sessions.send(message, to: target)
        return .document(.init(status: sessions.hasRecipient(for: target) ? 200 : 204, body: []))
    }

    private func handleForwarded(_ request: APIRequest) async -> APIResponse {
        let groups = request.query.filter { $0.name == "group" }.map { $0.value }
        guard let host = HostIdentity.confining(UserInfo(name: request.parameter("user") ?? "", groups: groups)) else {
            return .failure(StatusError(.forbidden, "a hub may forward only the requests of hosts"))
        }
        var original = request
        original.user = host
        original.path = request.parameter("path") ?? ""
        return await next.handle(original)
    }
}

extension HubMessage {
    fileprivate var isOffer: Bool {
        switch self {
        case .connect, .serve, .dryRun: true
        default: false
        }
    }
}
