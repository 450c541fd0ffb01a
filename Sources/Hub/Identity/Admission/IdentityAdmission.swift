import APIServer
import CorbelAPI
import Effects
import Networking
import ResourceClient

/// Keeps the kinds of identity in system namespaces, and prevents privilege escalation through them.
struct IdentityAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [
        User.groupKind, Team.groupKind, APIKey.groupKind, Session.groupKind, IdentityProvider.groupKind,
    ]

    let credentials: Credentials
    let escalation: EscalationCheck

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let object = request.object
        let home = object.tenant.systemNamespace
        guard object.namespace == home else {
            let detail = "must be the tenant's system namespace, \(home)"
            throw invalid(object, "metadata.namespace", object.namespace, detail)
        }
        // For metadata too: the garbage collector deletes an object that is given a missing owner.
        try await escalation.require(request.user, controls: object)
        if let old = request.old, old.spec == object.spec, old.status == object.status {
            return object
        }
        switch object.groupKind {
        case User.groupKind: try await endSessions(of: User(object), request)
        case Team.groupKind: break
        case IdentityProvider.groupKind:
            try await validate(IdentityProvider(object), replacing: request.old.map { IdentityProvider($0) })
        default:
            throw StatusError.forbidden(
                request.definition.groupResource, object.name,
                "only the hub writes these objects; use `corbel api-key create` or `corbel login`")
        }
        return object
    }

    /// Without this check, an administrator could delete a team, and then take over its unprotected members.
    func admitDeletion(of object: Unstructured, by user: UserInfo) async throws {
        try await escalation.require(user, controls: object)
    }

    /// Ends the sessions of a user who is disabled or enabled.
    private func endSessions(of user: User, _ request: AdmissionRequest) async throws {
        guard let old = request.old.map({ User($0) }), old.isDisabled != user.isDisabled, !request.isDryRun else {
            return
        }
        // When enabling too, because a sign-in may have been under way while the user was disabled.
        try await credentials.delete(Session.self, of: old)
    }

    private func validate(_ provider: IdentityProvider, replacing old: IdentityProvider?) async throws {
        guard provider.name == IdentityProvider.objectName else {
            throw invalid(
                provider, "metadata.name", provider.name,
                "must be \(IdentityProvider.objectName), since a tenant has one identity provider")
        }
        let issuer = provider.issuerURL
        // A name is checked at each connection. An address can be refused now.
        if !credentials.providers.isConfigured(issuer: issuer), let host = ServerURL(issuer)?.host,
            IPAddress(host).map(credentials.providers.destinations.allows) == false
        {
            let detail = "must be a public address, or in a network of `corbel serve --allow-network`"
            throw invalid(provider, "spec.issuerURL", issuer, detail)
        }
        if old?.issuerURL != issuer || old?.clientID != provider.clientID,
            try await credentials.providers.isTaken(clientOf: provider)
        {
            let detail = "is in use on this hub; create a client for this tenant alone at the identity provider"
            throw invalid(provider, "spec.clientID", provider.clientID, detail)
        }
        let callback = IdentityProvider.callbackPath(of: provider.tenant)
        guard ServerURL(provider.redirectURL)?.target == callback else {
            throw invalid(provider, "spec.redirectURL", provider.redirectURL, "must be https://HOST:PORT\(callback)")
        }
        guard let caBundle = provider.caBundle else { return }
        guard (try? TLSHTTPClient(ClientIdentity(caBundle: Array(caBundle.utf8)))) != nil else {
            let problem = FieldError(.invalid, "spec.caBundle", "must be certificates in PEM format")
            throw StatusError.invalid(provider.groupKind, provider.name, [problem])
        }
    }

    private func invalid(_ object: some Resource, _ field: String, _ value: String, _ detail: String) -> StatusError {
        .invalid(object.groupKind, object.name, [.invalid(field, .string(value), detail)])
    }
}
