import Administration
import CorbelAPI
import HTML
import WebUI

/// The health and the version of the hub.
struct OverviewPage: Page {
    let hub: HubStatus
    let backups: BackupStatus
    let certificates: ServingCertificates
    let now: Timestamp

    static func load(_ context: PageContext) async throws -> any Page {
        let client = context.administration
        return OverviewPage(
            hub: try await client.status(), backups: try await client.backups(),
            certificates: try await client.certificates(), now: context.now)
    }

    var title: String { "System" }
    var section: Section? { .system }
    var isLive: Bool { true }
    var status: DisplayStatus? { hub.isReady ? DisplayStatus(.success, "Ready") : DisplayStatus(.danger, "Not ready") }

    var subtitle: String {
        hub.isStoreShared ? "Several hubs may share this store. This page shows the one that responded." : ""
    }

    var content: HTML {
        HTML.stats { HTML(["Tenants", "Projects", "Clusters", "Hosts", "Users"].map(count)) }
        HTML.columns {
            HTML.card("Health") { HTML.facts { HTML(hub.checks.map(check) + upkeep) } }
            HTML.card("Hub") { facts }
        }
    }

    private func count(_ label: String) -> HTML {
        .stat(label, hub.counts[label.lowercased()].map { String($0) } ?? "–", link: Section.tenants.path)
    }

    private func check(_ check: ReadinessCheck) -> HTML {
        let status = check.problem.map { DisplayStatus(.danger, "Failing", detail: $0) }
        let label = ["store": "Store", "audit": "Audit log"][check.name] ?? check.name
        return fact(label, status ?? DisplayStatus(.success, "Ready"))
    }

    private var upkeep: [HTML] {
        let certificate = fact("Certificate", (certificates.custom ?? certificates.own).status(at: now))
        return [certificate, fact("Backup", backups.status(at: now))]
    }

    private func fact(_ label: String, _ status: DisplayStatus) -> HTML {
        HTML.fact(label) { HTML([status.badge, .detail(status.detail)]) }
    }

    private var facts: HTML {
        HTML.facts {
            HTML.fact("Version", hub.version)
            HTML.fact("Started") { HTML.moment(hub.startTime, now: now) }
            HTML.fact("Store", hub.store)
            HTML.fact("Names") { HTML.tags(certificates.own.names + (certificates.custom?.names ?? [])) }
        }
    }
}
