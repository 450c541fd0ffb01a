import WebUI

/// The settings of a tenant, and the user's own account.
enum SettingsRoutes {
    static let all: [Route] = [
        [Route.get(ConsolePath.settings, openFirstTab)], ProjectPages.routes, UserPages.routes, TeamPages.routes,
        RolePages.routes, APIKeyPages.routes, SessionPages.routes, SingleSignOnPages.routes, AccountPages.routes,
        RegistryPages(section: .settings).routes,
    ].flatMap(\.self)

    private static func openFirstTab(_ context: PageContext) async throws -> Outcome {
        .redirect(await context.settingsTabs().first?.path ?? ConsolePath.account)
    }
}
