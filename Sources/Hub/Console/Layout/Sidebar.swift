import APIServer
import CorbelAPI
import HTML

/// The project switcher, the sections and the user's menu. On a phone it is a popover, which needs no script.
struct Sidebar {
    static let id = "sidebar"

    let current: Section?
    let navigation: Navigation

    private var isSystem: Bool { current?.isSystem ?? false }
    private var tenant: TenantName { TenantName(ofUser: navigation.request.user.name) }

    var html: HTML {
        HTML("aside", Attribute("id", Self.id), .class("sidebar"), Attribute("popover")) {
            Self.brand(suffix: isSystem ? "System" : tenant == .default ? "" : tenant.rawValue)
            if !isSystem, !navigation.projects.isEmpty { projectSwitcher }
            HTML("nav", Attribute("aria-label", "Sections")) {
                for section in sections { entry(section.rawValue, section.path, section.icon, section == current) }
                otherConsole
            }
            userMenu
        }
    }

    static func brand(suffix: String = "") -> HTML {
        HTML("a", .class("brand"), .href(ConsolePath.root)) {
            HTML("img", Attribute("src", Asset.icon.url), Attribute("alt", ""))
            "Corbel"
            if !suffix.isEmpty { HTML("span", .class("tag")) { suffix } }
        }
    }

    private var sections: [Section] {
        Section.allCases.filter { $0.isSystem == isSystem && ($0 != .audit || navigation.mayReadAudit) }
    }

    @HTMLBuilder private var otherConsole: HTML {
        if isSystem || navigation.isSystemAdministrator { HTML("hr") }
        if isSystem {
            entry("Back to the fleet", ConsolePath.root, .back, false)
        } else if navigation.isSystemAdministrator {
            entry("System", ConsolePath.system, .shield, false)
        }
    }

    private func entry(_ label: String, _ url: String, _ icon: Icon?, _ isCurrent: Bool) -> HTML {
        HTML("a", .href(url), isCurrent ? Attribute("aria-current", "true") : nil) { HTML.caption(label, icon) }
    }

    /// Leads to the list of the current section, since the object on the page belongs to one project.
    private var projectSwitcher: HTML {
        let list = (current ?? .fleet).path + "?project="
        let selected = navigation.project.map { TenantName.shortName($0) } ?? "All projects"
        return menu(.folder, "Project", selected, "switcher") {
            entry("All projects", list, nil, navigation.project == nil)
            HTML("hr")
            for name in navigation.projects {
                entry(TenantName.shortName(name), list + name, nil, name == navigation.project)
            }
        }
    }

    private var userMenu: HTML {
        menu(.user, "Signed in as", TenantName.shortName(ofUser: navigation.request.user.name), "user") {
            themes
            HTML("hr")
            entry("My account", ConsolePath.account, .key, false)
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

    private func menu(
        _ icon: Icon, _ label: String, _ value: String, _ style: String, @HTMLBuilder items: () -> HTML
    ) -> HTML {
        HTML("details", .class("menu \(style)")) {
            HTML("summary") {
                HTML.icon(icon)
                HTML("span") { HTML([.detail(label), HTML("strong") { value }]) }
                HTML.icon(.chevronDown)
            }
            HTML("div", .class("menu-items"), content: items)
        }
    }
}
