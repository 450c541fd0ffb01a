import CorbelAPI
import HTML
import Reports
import WebUI

/// The alerts of the fleet, and the cluster's tab with its alerts, notifications and thresholds.
enum AlertPages {
    private static let tab = "/clusters/:project/:name/alerts"
    private static let rowLimit = 500

    static let routes: [Route] =
        [
            Route.page(Section.alerts.path, fleet), Route.page(tab, clusterTab),
            Route.form(tab + "/edit", page: HealthPolicyForm.page, submit: HealthPolicyForm.submit),
        ] + ReceiverPages.routes

    static let tabs = [PageLink("Alerts", Section.alerts.path), PageLink("Receivers", ReceiverPages.path)]

    private static func fleet(_ context: PageContext) async throws -> any Page {
        var logs: [AlertLog] = []
        for project in context.selectedProjects where logs.count < rowLimit {
            logs += try await context.list(AlertLog.self, in: project, fields: "status.firing!=0", limit: rowLimit)
        }
        let rows = ClusterAlert.all(in: logs).filter { $0.alert.isFiring }.map { log, alert -> [HTML] in
            let link =
                log.name == AlertLog.projectName
                ? HTML.link(Section.patches.path, "All clusters")
                : HTML.link(ConsolePath.cluster(log) + "/alerts", log.name)
            return [HTML([link, .detail(TenantName.shortName(log.namespace))])]
                + cells(of: alert, in: log, now: context.now)
        }
        let note = "Only some of the clusters are included. `corbel alert list -A` lists all."
        let warning = logs.count < rowLimit ? HTML() : HTML.notice(note, .warning)
        var page = BasicPage("Alerts", section: .alerts, subtitle: "The alerts that are firing.", tabs: tabs) {
            warning
            rows.isEmpty ? noAlerts : HTML.table(["Cluster"] + headings, rows)
        }
        page.isLive = true
        return page
    }

    private static func clusterTab(_ context: PageContext) async throws -> any Page {
        let cluster = try await ClusterDetails(context)
        let log = try await context.find(AlertLog.self, in: cluster.object.namespace, name: cluster.object.name)
        let alerts = ClusterAlert.all(in: log.map { [$0] } ?? []).map {
            cells(of: $0.alert, in: $0.log, now: context.now)
        }
        let history = (log?.notifications ?? []).reversed().map { cells(of: $0, now: context.now) }
        let edit = HTML.button("Edit thresholds", link: ConsolePath.cluster(cluster.object, page: "alerts", "edit"))
        return cluster.page {
            HTML.card("Alerts") { alerts.isEmpty ? noAlerts : HTML.table(headings, alerts) }
            HTML.card("Thresholds", actions: cluster.mayEdit ? edit : HTML()) { facts(of: cluster.object.healthPolicy) }
            if !history.isEmpty {
                HTML.card("Latest notifications") { HTML.table(["Notification", "State", "Time"], history) }
            }
        }
    }

    private static func facts(of policy: HealthPolicy) -> HTML {
        let exceptions = policy.overrides.map { alert -> String in
            let delay = alert.alertAfter ?? policy.alertAfter
            return alert.isDisabled ? "\(alert.name) is disabled" : "\(alert.name) fires after \(delay.goNotation)"
        }
        return HTML.facts {
            HTML.fact("Warning from", "CPU \(policy.cpu) %, memory \(policy.memory) %, disk \(policy.disk) %")
            HTML.fact("Critical from", "Disk \(policy.diskCritical) %")
            HTML.fact("Fire after", policy.alertAfter.goNotation)
            HTML.fact("Resolve after", policy.resolveAfter.goNotation)
            HTML.fact("Exceptions", exceptions.joined(separator: "; "))
        }
    }

    private static let headings = ["Alert", "State", "Since"]

    private static var noAlerts: HTML {
        HTML.emptyState("No alerts", "A health check that keeps failing raises one.", icon: .check)
    }

    private static func cells(of alert: ClusterAlert, in log: AlertLog, now: Timestamp) -> [HTML] {
        let state = "\(alert.stateText): \(alert.severity.rawValue.lowercased())"
        return [
            HTML([HTML(text: alert.name), .detail(alert.message), Causes.link(toCauseOf: alert, in: log)]),
            .badge(state, alert.isFiring ? tone(of: alert.severity) : .neutral), .ago(alert.since, now: now),
        ]
    }

    private static func cells(of notification: ClusterNotification, now: Timestamp) -> [HTML] {
        let colour = notification.state == .resolved ? Tone.success : tone(of: notification.severity)
        return [
            HTML([HTML(text: notification.name), .detail(notification.message)]),
            .badge(notification.state.rawValue, colour), .ago(notification.time, now: now),
        ]
    }

    private static func tone(of severity: ClusterAlert.Severity) -> Tone {
        switch severity {
        case .info: .neutral
        case .warning: .warning
        case .critical: .danger
        }
    }
}
