import APIServer
import Administration
import CorbelAPI
import WebUI

/// The system console.
enum SystemRoutes {
    static let all: [Route] =
        [Route.page(ConsolePath.system, OverviewPage.load)] + TenantPages.routes + StoragePages.routes
        + CertificatePages.routes + BackupsPage.routes + BackupSettingsPages.routes
        + RegistryPages(section: .registries).routes
}

extension PageContext {
    /// The hub's endpoints for administrators, with the permissions of the user.
    var administration: AdministrationClient { AdministrationClient(server: Self.baseURL, http: http) }

    var isSystemAdministrator: Bool {
        get async {
            let resource = AdministrationClient.resource
            let attributes = RequestAttributes(user: user, verb: "get", resource: resource, subresource: "status")
            return await services.authorizer.allows(attributes)
        }
    }

    /// Guards the pages of the system console whose objects other users can read in part.
    func requireSystemAdministrator() async throws {
        guard await isSystemAdministrator else {
            throw StatusError(.forbidden, "the system console is for system administrators")
        }
    }
}
