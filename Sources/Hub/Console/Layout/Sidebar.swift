import APIServer
import CorbelAPI
import HTML
import WebUI

/// The project switcher, the sections and the user's menu.
struct Sidebar {
    let current: Section?
    let navigation: Navigation

    private var isSystem: Bool { current?.isSystem ?? false }
    private var tenant: TenantName { TenantName(ofUser: navigation.request.user.name) }

    var html: HTML {
        PageFrame.sidebar(suffix: isSystem ? "System" : tenant == .default ? "" : tenant.rawValue) {
            if !isSystem, !navigation.projects.isEmpty { projectSwitcher }
            HTML("nav", Attribute("aria-label", "Sections")) {
                for section in sections {
                    PageFrame.entry(section.rawValue, section.path, section.icon, section == current)
                }
                PageFrame.entry("Documentation", StaticSite.Kind.documentation.rawValue, .book, false)
                otherConsole
            }
            userMenu
        }
    }

    private var sections: [Section] {
        Section.allCases.filter { $0.isSystem == isSystem && ($0 != .audit || navigation.mayReadAudit) }
    }

    @HTMLBuilder private var otherConsole: HTML {
        if isSystem || navigation.isSystemAdministrator { HTML("hr") }
        if isSystem {
            PageFrame.entry("Back to the fleet", ConsolePath.root, .back, false)
        } else if navigation.isSystemAdministrator {
            PageFrame.entry("System", ConsolePath.system, .shield, false)
        }
    }

    /// Leads to the list of the current section, since the object on the page belongs to one project.
    private var projectSwitcher: HTML {
        let list = (current ?? .fleet).path + "?project="
        let selected = navigation.project.map { TenantName.shortName($0) } ?? "All projects"
        return PageFrame.menu(.folder, "Project", selected, "switcher") {
            PageFrame.entry("All projects", list, nil, navigation.project == nil)
            HTML("hr")
            for name in navigation.projects {
                PageFrame.entry(TenantName.shortName(name), list + name, nil, name == navigation.project)
            }
        }
    }

    private var userMenu: HTML {
        PageFrame.menu(.user, "Signed in as", TenantName.shortName(ofUser: navigation.request.user.name), "user") {
            themes
            HTML("hr")
            PageFrame.entry("My account", ConsolePath.account, .key, false)
            HTML.button("Sign out", post: ConsolePath.signOut, icon: .signOut)
        }
    }

    private var themes: HTML {
        HTML("form", .class("themes"), Attribute("method", "post"), Attribute("action", ConsolePath.theme)) {
            HTML.hidden("to", navigation.address.url)
            for theme in Theme.allCases {
                HTML(
                    "button", Attribute("name", "theme"), Attribute("value", theme.rawValue),
                    Attribute("aria-pressed", "\(theme == navigation.theme)")
                ) { HTML([HTML(text: theme.label), .spoken(" theme")]) }
            }
        }
    }
}
