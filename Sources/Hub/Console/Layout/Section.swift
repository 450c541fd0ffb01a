import WebUI

/// An entry of the sidebar. The raw value is its label.
enum Section: String, Sendable, CaseIterable {
    case fleet = "Fleet"
    case hosts = "Hosts"
    case inventory = "Inventory"
    case patches = "Patches"
    case rollouts = "Rollouts"
    case alerts = "Alerts"
    case profiles = "Profiles"
    case packs = "Packs"
    case audit = "Audit log"
    case settings = "Settings"

    case system = "Overview"
    case tenants = "Tenants"
    case registries = "Registries"
    case storage = "Storage"
    case certificate = "Certificate"
    case backups = "Backups"

    var path: String {
        switch self {
        case .fleet: ConsolePath.root
        case .hosts: ConsolePath.hosts
        case .inventory: "/inventory"
        case .patches: "/patches"
        case .rollouts: "/rollouts"
        case .alerts: "/alerts"
        case .profiles: ConsolePath.profiles
        case .packs: ConsolePath.packs
        case .audit: ConsolePath.audit
        case .settings: ConsolePath.settings
        case .system: ConsolePath.system
        case .tenants: "/system/tenants"
        case .registries: "/system/registries"
        case .storage: "/system/storage"
        case .certificate: "/system/certificate"
        case .backups: "/system/backups"
        }
    }

    var icon: Icon {
        switch self {
        case .fleet: .cluster
        case .hosts: .host
        case .inventory: .search
        case .patches: .shield
        case .rollouts: .play
        case .alerts: .flag
        case .profiles: .layers
        case .packs: .pack
        case .audit: .list
        case .settings: .settings
        case .system: .activity
        case .tenants: .users
        case .registries: .pack
        case .storage: .storage
        case .certificate: .shield
        case .backups: .history
        }
    }

    /// Whether the entry belongs to the system console, which has a sidebar of its own.
    var isSystem: Bool { path.hasPrefix(ConsolePath.system) }
}
