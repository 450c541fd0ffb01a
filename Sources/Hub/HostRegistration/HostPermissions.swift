import APIServer
import CorbelAPI

/// The permissions of a host, as a pure function of what is known about it.
///
/// A host may list only HostMachines and CertificateSigningRequests. Filtering a project's revisions means decoding up
/// to gigabytes, so a single stolen host could overload the hub.
enum HostPermissions {
    struct Context: Sendable {
        /// Whether the host is approved and not revoked, and the request comes with its certificate.
        var isActive = false
        /// The EdgeCluster that has claimed the host.
        var cluster: String?
        var isControlPlane = false
        /// Whether the host may report what the site runs.
        var mayReport = false
        /// The Secrets that supply the cluster's sensitive variables and its credentials.
        var siteSecrets: [String] = []
        /// The Secret with the key of the snapshot that the host has to restore.
        var restoreKey: String?
        /// The name of that EtcdSnapshot.
        var restoreSnapshot: String?
        /// Whether the HostMachine in the request is the host's own, and not a stale copy.
        var namedMachineIsOwn = false
        /// The cluster of the ClusterRevision, ClusterUpdate, CertificateSigningRequest or Secret in the request.
        var namedObjectCluster: String?
    }

    private static let readVerbs: Set<String> = ["get", "list", "watch"]
    private static let writeVerbs: Set<String> = ["update", "patch"]

    static func allows(_ request: RequestAttributes, _ host: HostIdentity, _ context: Context) -> Bool {
        guard context.isActive else { return false }
        let isCollection = request.name.isEmpty
        let writesStatus = writeVerbs.contains(request.verb) && request.subresource == "status"
        let reads = readVerbs.contains(request.verb)
        switch request.resource {
        case EdgeHost.definition.groupResource: return request.name == host.name && (reads || writesStatus)
        case HostMachine.definition.groupResource:
            guard !isCollection else { return reads }
            return context.namedMachineIsOwn && (reads || writesStatus)
        case EdgeCluster.definition.groupResource:
            guard !isCollection, let cluster = context.cluster, request.name == cluster else { return false }
            return reads || (writesStatus && context.mayReport)
        case ClusterRevision.definition.groupResource, ClusterUpdate.definition.groupResource:
            guard context.cluster != nil, context.namedObjectCluster == context.cluster else { return false }
            return reads || (writesStatus && context.mayReport)
        case CertificateSigningRequest.definition.groupResource:
            guard context.isControlPlane, let cluster = context.cluster else { return false }
            let isGetOrList = ["get", "list"].contains(request.verb) && request.subresource.isEmpty
            return isCollection ? isGetOrList : context.namedObjectCluster == cluster && (isGetOrList || writesStatus)
        case EtcdSnapshot.definition.groupResource:
            return request.verb == "get" && request.name == context.restoreSnapshot
        case Secret.definition.groupResource:
            guard let cluster = context.cluster else { return false }
            let siteSecrets = context.siteSecrets + [EdgeCluster.userDataDocumentName(cluster)]
            // The name of a cluster has no dot, so no Secret of another cluster has this prefix.
            let isOfLayer = request.name.hasPrefix(ObjectName.layerSecret("", of: cluster))
            let isKey = request.name == context.restoreKey
            let isForSite = context.isControlPlane && (isOfLayer || isKey || siteSecrets.contains(request.name))
            // A host of another cluster may have a Machine, and therefore a Secret, of the same name.
            let name = ObjectName.bootstrapSecret(ObjectName.machine(host.name, of: cluster))
            let isOwn = request.name == name && context.namedObjectCluster == cluster
            return request.verb == "get" && (isForSite || isOwn)
        default: return false
        }
    }
}
