import APIServer
import CorbelAPI
import HostRegistration
import OCI
import Registry
import ResourceClient

/// Authorizes requests to the registry. Content may be a customer's software, and digests are not secret.
///
/// A user needs `get`, `create` or `delete` on the virtual resource `repositories` in the project. A host may pull what
/// its cluster uses, whatever its roles.
struct RegistryAuthorizer: Sendable {
    private let client: any ResourceClient
    private let authorizer: any Authorizer
    let hosts: HostContent

    init(registry: Registry, client: any ResourceClient, authorizer: any Authorizer) {
        self.client = client
        self.authorizer = authorizer
        hosts = HostContent(registry: registry, client: client)
    }

    /// - Throws: `unauthorized`, `forbidden`, or `notFound` if there is no such project.
    func authorize(_ access: RegistryAccess, _ user: UserInfo) async throws {
        guard !user.isAnonymous else {
            throw StatusError(
                .unauthorized, "sign in with a client certificate, or with any user name and a token as the password")
        }
        guard let repository = access.repository else { return }
        if HostIdentity(user) != nil {
            if try await hosts.allows(access, user) { return }
            throw StatusError(.forbidden, "\(user.name) may only pull content that the revisions of its cluster use")
        }
        let verb =
            switch access {
            case .push: "create"
            case .delete: "delete"
            default: "get"
            }
        try await require(verb, in: repository.project, user)
        let project = try await client.find(Namespace.self, name: repository.project)
        guard let project, !project.isDeleting, TenantName.isProject(project.name) else {
            throw StatusError(
                .notFound, "there is no project \(repository.project): the name of a repository is PROJECT/NAME")
        }
    }

    /// - Parameter project: Empty for all projects.
    func require(_ verb: String, in project: String, _ user: UserInfo) async throws {
        // Without a name: the repositories of a project share their blobs, so a rule cannot single one out.
        let attributes = RequestAttributes(user: user, verb: verb, resource: .repositories, namespace: project)
        guard await authorizer.allows(attributes) else { throw attributes.forbiddenError }
    }
}
