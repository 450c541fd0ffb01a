import APIMachinery
import APIServer
import CorbelAPI
import HubRegistry
import ResourceClient

extension Sharing {
    /// On a Namespace: the UID of the sharing project, since a later project of that name is another one.
    static let uidAnnotation = "corbel.dev/shared-from-uid"
}

/// Lets a project get only what the user who asks for it may read, and leaves the copies to the hub.
struct SharingAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = Set(Sharing.kinds + [Namespace.groupKind])
    let client: any ResourceClient
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard !request.isFromHub, request.subresource.isEmpty else { return request.object }
        if request.object.hasKind(Namespace.groupKind) {
            var project = request.object
            let uid = try await admitSource(request)
            if project.annotation(Sharing.uidAnnotation) != uid { project.annotations[Sharing.uidAnnotation] = uid }
            return project
        }
        if let source = request.old?.sharedFrom, request.old?.spec != request.object.spec {
            let detail = "is shared from the project \(source); change it there, or create another version here"
            throw request.invalid([.forbidden("spec", detail)])
        }
        // The output of `kubectl get` may be applied elsewhere, and is that project's own object then.
        var object = request.object
        if object.sharedFrom != request.old?.sharedFrom {
            object.annotations[Sharing.annotation] = request.old?.sharedFrom
        }
        return object
    }

    func admitDeletion(of object: Unstructured, by user: UserInfo) async throws {
        guard !object.hasKind(Namespace.groupKind), let source = object.sharedFrom,
            user.name != HubServer.systemUser.name,
            try await client.find(Namespace.self, name: object.namespace)?.isDeleting == false
        else { return }
        throw StatusError(
            .conflict,
            "\(object.name) is shared from the project \(source): delete it there, or first run "
                + "`corbel project unshare \(object.namespace)`")
    }

    /// Returns the UID of the project that shares with the request's project; `nil` if there is none.
    private func admitSource(_ request: AdmissionRequest) async throws -> String? {
        let project = request.object
        guard let source = project.sharedFrom else { return nil }
        func invalid(_ detail: String) -> StatusError {
            request.invalid([.invalid("metadata.annotations[\(Sharing.annotation)]", .string(source), detail)])
        }
        guard project.annotation(ContentPolicy.keysAnnotation) == nil else {
            throw invalid("cannot be combined with \(ContentPolicy.keysAnnotation), which admits only signed bundles")
        }
        guard source != request.old?.sharedFrom else { return request.old?.annotation(Sharing.uidAnnotation) }
        guard source != project.name, [source, project.name].allSatisfy(TenantName.isProject),
            TenantName(ofProject: source) == TenantName(ofProject: project.name)
        else { throw invalid("must be the namespace of another project of the same tenant") }
        let reads = ResourceRegistry.hub.definitions.filter { Sharing.kinds.contains($0.groupKind) }.map {
            RequestAttributes(user: request.user, verb: "list", resource: $0.groupResource, namespace: source)
        }
        let pull = RequestAttributes(user: request.user, verb: "get", resource: .repositories, namespace: source)
        for attributes in reads + [pull] where await !authorizer.allows(attributes) { throw attributes.forbiddenError }
        let all = try await client.list(Namespace.self)
        guard let sharing = all.first(where: { $0.name == source }) else { throw invalid("there is no such project") }
        if let origin = sharing.sharedFrom {
            throw invalid("the project \(source) gets the content of \(origin), and cannot share any itself")
        }
        if let other = all.first(where: { $0.sharedFrom == project.name }) {
            throw invalid("\(project.name) shares with \(other.name), and so cannot get another project's content")
        }
        return sharing.uid
    }
}
