public import APIServer
public import CorbelAPI

/// Confines a host to its own objects.
///
/// A host may read its EdgeHost and write its status; read the HostMachines that name it and write their status,
/// until a pivot has moved them to the site; read the bootstrap Secret of its machine; and read the cluster that has
/// claimed it, with its revisions and updates. A control-plane host acts for its site: it may write the status of the
/// cluster, its revisions and its updates, read the user data for the site's hosts and the Secrets that supply the
/// cluster's variables, layers and DNS key, and sign the site's CertificateSigningRequests. All else is forbidden.
public struct HostAuthorizer: Authorizer {
    /// Decisions about a host depend on its EdgeHost and its cluster.
    public let objects: ObjectCache
    private let isRestored: @Sendable (EdgeCluster) -> Bool

    /// - Parameter isRestored: A closure that returns whether a cluster comes from a backup, and its site has yet to
    ///   report what it runs.
    public init(objects: ObjectCache, isRestored: @escaping @Sendable (EdgeCluster) -> Bool) {
        self.objects = objects
        self.isRestored = isRestored
    }

    public func allows(_ attributes: RequestAttributes) async -> Bool {
        guard let host = HostIdentity(attributes.user) else { return false }
        let isRequest = attributes.resource == CertificateSigningRequest.definition.groupResource
        guard attributes.namespace == (isRequest ? "" : host.namespace) else { return false }
        do {
            let context = try await context(of: host, attributes)
            return HostPermissions.allows(attributes, host, context)
        } catch {
            // Deny access if the objects cannot be read.
            return false
        }
    }

    /// `RoleAuthorizer` lets hosts read the paths that every user may.
    public func decide(_ attributes: PathAttributes) async -> AuthorizationDecision { .denied }

    public func rules(of user: UserInfo, in namespace: String) -> RuleList {
        RuleList([], isIncomplete: HostIdentity(user) != nil)
    }

    /// Returns whether lists and watches show an object: the host itself, its own machines, and what belongs
    /// to its cluster.
    public func maySee(_ object: Unstructured, user: UserInfo) async -> Bool {
        guard let host = HostIdentity(user) else { return false }
        if object.groupKind == CertificateSigningRequest.groupKind {
            return await maySee(CertificateSigningRequest(object), host, user)
        }
        guard object.namespace == host.namespace else { return false }
        switch object.groupKind {
        case EdgeHost.groupKind where object.name != host.name: return false
        case HostMachine.groupKind where HostMachine(object).hostName != host.name: return false
        default: break
        }
        // Check the host again for every object, so that a watch shows nothing more once it is revoked or released.
        guard let edgeHost = await edgeHost(of: host, user) else { return false }
        switch object.groupKind {
        case HostMachine.groupKind: return await !isStaleCopy(object, host)
        case EdgeCluster.groupKind: return edgeHost.consumerCluster == object.name
        case ClusterRevision.groupKind, ClusterUpdate.groupKind:
            guard let cluster = Self.clusterName(of: object) else { return false }
            return edgeHost.consumerCluster == cluster
        case Secret.groupKind:
            do {
                return try await cluster(of: host, edgeHost.consumerCluster)?.isLookalikeOfUserData(object) != true
            } catch {
                // Hide the Secret if the cluster cannot be read.
                return false
            }
        default: return true
        }
    }

    /// Returns the cluster of a ClusterRevision or a ClusterUpdate; `nil` if it names none.
    private static func clusterName(of object: Unstructured) -> String? {
        let isUpdate = object.hasKind(ClusterUpdate.groupKind)
        let name = isUpdate ? ClusterUpdate(object).clusterName : ClusterRevision(object).clusterName
        return name.isEmpty ? nil : name
    }

    /// Whether an object may be a stale copy that a committed pivot has left here, or a backup has brought back. A
    /// host that its site has reset since then would follow it and provision the cluster again.
    private func isStaleCopy(_ object: Unstructured, _ host: HostIdentity) async -> Bool {
        do {
            // The HostMachine of a pending reset has no cluster label.
            let cluster = try await cluster(of: host, object.label(WellKnown.clusterName))
            return cluster.map { $0.isAtSite || isRestored($0) } ?? false
        } catch {
            // Hide the object if its cluster cannot be read.
            return true
        }
    }

    /// Returns whether a host may see a certificate request: only the control-plane hosts of its site may.
    private func maySee(_ request: CertificateSigningRequest, _ host: HostIdentity, _ user: UserInfo) async -> Bool {
        do {
            guard let cluster = try await activeHost(host, user)?.consumerCluster,
                request.isForSite(ofCluster: cluster, in: host.namespace)
            else { return false }
            return try await isControlPlane(host, of: cluster)
        } catch {
            // Hide the request if the objects cannot be read.
            return false
        }
    }

    private func isControlPlane(_ host: HostIdentity, of cluster: String) async throws -> Bool {
        try await self.cluster(of: host, cluster)?.isOfControlPlane(host.name) ?? false
    }

    private func cluster(of host: HostIdentity, _ name: String?) async throws -> EdgeCluster? {
        guard let name else { return nil }
        return try await objects.find(EdgeCluster.key(namespace: host.namespace, name: name)).map(EdgeCluster.init(_:))
    }

    /// Returns the EdgeHost of a user; `nil` if it is not authorized.
    private func edgeHost(of host: HostIdentity, _ user: UserInfo) async -> EdgeHost? {
        do {
            return try await activeHost(host, user)
        } catch {
            // Treat a host as inactive if its EdgeHost cannot be read.
            return nil
        }
    }

    private func activeHost(_ host: HostIdentity, _ user: UserInfo) async throws -> EdgeHost? {
        let key = host.key
        guard let edgeHost = try await objects.find(key).map(EdgeHost.init(_:)), edgeHost.isAuthorized(as: user) else {
            return nil
        }
        return edgeHost
    }

    private func context(of host: HostIdentity, _ attributes: RequestAttributes) async throws -> HostPermissions.Context
    {
        var context = HostPermissions.Context()
        guard let edgeHost = try await activeHost(host, attributes.user) else { return context }
        context.isActive = true
        context.cluster = edgeHost.consumerCluster
        if let cluster = try await cluster(of: host, edgeHost.consumerCluster) {
            context.isControlPlane = cluster.isOfControlPlane(host.name)
            context.mayReport = isRestored(cluster) ? cluster.mayReport(host.name) : context.isControlPlane
            context.siteSecrets = cluster.siteSecretNames + [cluster.provisioningSecretName].compactMap(\.self)
            context.restoreKey = edgeHost.restoreRequest.flatMap { $0.clusterName == cluster.name ? $0.keySecret : nil }
            if context.restoreKey != nil { context.restoreSnapshot = edgeHost.restoreRequest?.snapshotName }
        }
        if attributes.resource == HostMachine.definition.groupResource, !attributes.name.isEmpty {
            let key = HostMachine.key(namespace: host.namespace, name: attributes.name)
            if let machine = try await objects.find(key), HostMachine(machine).hostName == host.name {
                context.namedMachineIsOwn = await !isStaleCopy(machine, host)
            }
        }
        if attributes.resource == CertificateSigningRequest.definition.groupResource, !attributes.name.isEmpty {
            let object = try await objects.find(CertificateSigningRequest.key(name: attributes.name))
            let request = object.map { CertificateSigningRequest($0) }
            let isForOwnSite = context.cluster.map { request?.isForSite(ofCluster: $0, in: host.namespace) ?? false }
            context.namedObjectCluster = isForOwnSite == true ? context.cluster : nil
        }
        if attributes.resource == Secret.definition.groupResource, !attributes.name.isEmpty {
            let secret = try await objects.find(Secret.key(namespace: host.namespace, name: attributes.name))
            context.namedObjectCluster = secret?.label(WellKnown.clusterName)
        }
        for resource in [ClusterRevision.definition, ClusterUpdate.definition]
        where attributes.resource == resource.groupResource && !attributes.name.isEmpty {
            let key = ObjectKey(resource.groupKind, namespace: host.namespace, name: attributes.name)
            let object = try await objects.find(key)
            // A request for a missing object must get NotFound instead of Forbidden.
            context.namedObjectCluster = object == nil ? context.cluster : object.flatMap(Self.clusterName(of:))
        }
        return context
    }
}

extension EdgeHost {
    /// Whether the host is approved and not revoked, and the user has a certificate of this EdgeHost's UID.
    public func isAuthorized(as user: UserInfo) -> Bool {
        self.isApproved && !self.isRevoked && HostIdentity.isUser(user, hostWithUID: installationUID)
    }
}
