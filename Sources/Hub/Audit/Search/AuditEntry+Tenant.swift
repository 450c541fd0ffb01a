import APIServer
import CorbelAPI

extension AuditEntry {
    /// Returns the record as the administrators of a tenant may see it; `nil` if it is not the tenant's.
    ///
    /// A tenant has the requests for its namespaces, and those of its users. The exception is `default`, whose users
    /// include the system administrators: what they do elsewhere would reveal the other tenants.
    func shown(to tenant: TenantName) -> AuditEntry? {
        let isAnonymous = user == UserInfo.anonymous.name
        let usersTenant = TenantName(ofUser: user)
        guard owner == tenant || usersTenant == tenant && tenant != .default else { return nil }
        // Only a system administrator's request succeeds in another tenant, except for the check of a token.
        let isAdministrator = usersTenant == .default && outcome == .succeeded && resource != "tokensignins"
        let isKnown = usersTenant == tenant || isAnonymous || isAdministrator
        let actsAsStranger = impersonatedUser.map { ![tenant, .default].contains(TenantName(ofUser: $0)) } ?? false
        var hidden = ["sequence", "previous", "digest"]
        if !isKnown { hidden += ["user", "source", "userAgent"] }
        if !isKnown || actsAsStranger && usersTenant == .default { hidden.append("impersonated") }
        var shown = self
        for key in hidden { shown.json[key] = nil }
        return shown
    }

    /// The tenant of the object that the request was for; `nil` if it belongs to the hub.
    private var owner: TenantName? {
        if resource == Tenant.definition.plural, !name.isEmpty { return TenantName(name) }
        guard let namespace else { return nil }
        let tenant = TenantName(ofProject: namespace)
        return TenantName.isProject(namespace) || namespace == tenant.systemNamespace ? tenant : nil
    }
}
