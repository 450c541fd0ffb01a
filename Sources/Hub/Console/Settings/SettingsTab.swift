import CorbelAPI
import HTML
import WebUI

/// A part of the settings. The raw value is the last segment of its path.
enum SettingsTab: String, CaseIterable {
    case projects, users, teams, roles
    case apiKeys = "api-keys"
    case sessions
    case singleSignOn = "single-sign-on"
    case registries, account

    var path: String { "\(ConsolePath.settings)/\(rawValue)" }
    var link: PageLink { PageLink(title, path) }

    /// Returns a path below the tab's.
    func path(to segments: String...) -> String { path + ConsolePath.of(segments) }

    private var title: String {
        switch self {
        case .projects: "Projects"
        case .users: "Users"
        case .teams: "Teams"
        case .roles: "Roles"
        case .apiKeys: "API keys"
        case .sessions: "Sessions"
        case .singleSignOn: "Single sign-on"
        case .registries: "Registries"
        case .account: "My account"
        }
    }
}

extension PageContext {
    /// Returns the tabs that have something for the user.
    func settingsTabs() async -> [PageLink] {
        var tabs: [PageLink] = []
        for tab in SettingsTab.allCases where await shows(tab) { tabs.append(tab.link) }
        return tabs
    }

    /// Returns the page of a tab.
    func settingsPage(_ subtitle: String, @HTMLBuilder content: () -> HTML) async -> BasicPage {
        BasicPage("Settings", section: .settings, subtitle: subtitle, tabs: await settingsTabs(), content: content)
    }

    private func shows(_ tab: SettingsTab) async -> Bool {
        let namespace = tenant.systemNamespace
        switch tab {
        case .projects, .roles, .account: return true
        case .registries: return !projects.isEmpty
        case .users: return await may("list", User.self, in: namespace)
        case .teams: return await may("list", Team.self, in: namespace)
        case .apiKeys: return await may("list", APIKey.self, in: namespace)
        case .sessions: return await may("list", Session.self, in: namespace)
        case .singleSignOn: return await may("update", IdentityProvider.self, in: namespace)
        }
    }
}
