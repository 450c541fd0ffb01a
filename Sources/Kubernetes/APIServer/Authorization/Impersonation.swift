public import CorbelAPI

/// The identity to impersonate, from the headers `Impersonate-User`, `-Group`, `-Uid` and `-Extra-…`.
public struct Impersonation: Sendable, Hashable {
    public var user: String
    public var groups: [String]
    public var uid: String
    public var extra: [String: [String]]

    public init(user: String = "", groups: [String] = [], uid: String = "", extra: [String: [String]] = [:]) {
        self.user = user
        self.groups = groups
        self.uid = uid
        self.extra = extra
    }

    /// Returns the permissions that the impersonator needs, one for each part of the identity.
    ///
    /// Source: "User impersonation" of Kubernetes' documentation.
    func requiredPermissions(of impersonator: UserInfo) -> [RequestAttributes] {
        func permission(_ group: String, _ resource: String, _ name: String, part: String = "") -> RequestAttributes {
            RequestAttributes(
                user: impersonator, verb: "impersonate", resource: GroupResource(group, resource), subresource: part,
                name: name)
        }
        var permissions = [permission(APIGroup.core, "users", user)]
        if let account = serviceAccount {
            permissions = [
                RequestAttributes(
                    user: impersonator, verb: "impersonate", resource: GroupResource(APIGroup.core, "serviceaccounts"),
                    namespace: account.namespace, name: account.name)
            ]
        }
        permissions += groups.map { permission(APIGroup.core, "groups", $0) }
        if !uid.isEmpty { permissions.append(permission(APIGroup.authentication, "uids", uid)) }
        for key in extra.keys.sorted() {
            permissions += (extra[key] ?? []).map { permission(APIGroup.authentication, "userextras", $0, part: key) }
        }
        return permissions
    }

    private var serviceAccount: (namespace: String, name: String)? {
        let parts = user.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 4, parts[0] == "system", parts[1] == "serviceaccount", !parts[2].isEmpty,
            !parts[3].isEmpty
        else { return nil }
        return (String(parts[2]), String(parts[3]))
    }

    /// The user as whom the request is handled.
    var effectiveUser: UserInfo {
        var groups = groups
        if let serviceAccount, groups.isEmpty {
            groups = ["system:serviceaccounts", "system:serviceaccounts:\(serviceAccount.namespace)"]
        }
        if user == UserInfo.anonymous.name {
            if !groups.contains(UserInfo.unauthenticatedGroup) { groups.append(UserInfo.unauthenticatedGroup) }
        } else if !groups.contains(UserInfo.authenticatedGroup), !groups.contains(UserInfo.unauthenticatedGroup) {
            groups.append(UserInfo.authenticatedGroup)
        }
        return UserInfo(name: user, groups: groups, uid: uid, extra: extra)
    }
}

/// Replaces the user of a request with the impersonated user, if that is allowed, and passes the request on.
public struct ImpersonationHandler: RequestHandler {
    private let next: any RequestHandler
    private let authorizer: any Authorizer

    public init(_ next: any RequestHandler, authorizer: any Authorizer) {
        self.next = next
        self.authorizer = authorizer
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        guard let impersonation = request.impersonation else { return await next.handle(request) }
        guard !impersonation.user.isEmpty else {
            return .failure(
                StatusError(.badRequest, "groups, a UID or extra cannot be impersonated without a user"))
        }
        for permission in impersonation.requiredPermissions(of: request.user) where await !authorizer.allows(permission)
        {
            return .failure(permission.forbiddenError)
        }
        var request = request
        request.user = impersonation.effectiveUser
        request.impersonation = nil
        return await next.handle(request)
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        await next.refuse(request, because: error)
    }
}
