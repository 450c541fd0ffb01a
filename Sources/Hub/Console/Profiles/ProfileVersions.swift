import CorbelAPI
import HTML
import WebUI

/// The versions of a profile, and the differences between the two that `?from=` and `?to=` select.
struct ProfileVersions {
    /// Newest first.
    private let versions: [ClusterProfile]
    private let old: ClusterProfile?
    private let new: ClusterProfile
    private let usage: ProfileUsage
    private let query: PageQuery
    private let now: Timestamp

    /// By default, compares `profile` with the version before it.
    init(of profile: ClusterProfile, among all: [ClusterProfile], usage: ProfileUsage, _ context: PageContext) {
        let query = context.query
        let versions = all.filter { $0.profileName == profile.profileName }.newestFirst { $0.version }
        let new = versions.first { $0.name == query["to"] } ?? profile
        let previous = versions.drop { $0.name != new.name }.dropFirst().first
        old = versions.first { $0.name == query["from"] } ?? previous ?? versions.last { $0.name != new.name }
        (self.versions, self.new, self.usage, self.query, now) = (versions, new, usage, query, context.now)
    }

    var html: HTML { HTML([HTML.table(versions, query: query, columns: columns), comparison]) }

    private var columns: [TableColumn<ClusterProfile>] {
        let version = TableColumn<ClusterProfile>("Version") { HTML.link(ConsolePath.profile($0), $0.version) }
        let created = TableColumn<ClusterProfile>("Created") { [now] profile in
            if let time = profile.creationTimestamp { HTML.ago(time, now: now) }
        }
        let users = TableColumn<ClusterProfile>("Clusters", isTrailing: true) { profile in
            HTML.link(ConsolePath.profile(profile) + "/clusters", String(usage[profile]))
        }
        return [version, created, users]
    }

    private var comparison: HTML {
        guard let old else { return HTML.notice("This is the only version. Create a new one to compare them.") }
        let (form, choices) = (FormState(), versions.map { Choice($0.name, $0.version) })
        let diff = ProfileDiff(from: old, to: new, oldTitle: old.version, newTitle: new.version)
        return HTML.card("Compare") {
            HTML("form", .class("profile-compare")) {
                form.select("from", "From", choices, value: old.name)
                form.select("to", "To", choices, value: new.name)
                HTML("button", .class("button")) { "Compare" }
            }
            diff.html
        }
    }
}
