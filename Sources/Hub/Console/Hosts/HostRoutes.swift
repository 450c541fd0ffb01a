import CorbelAPI
import WebUI

/// The list of hosts, the pages of each, and the ways to add one.
enum HostRoutes {
    static let all: [Route] = viewing + changing + registration

    private static let host = "/hosts/:project/:name"

    private static let viewing: [Route] = [
        .page(ConsolePath.hosts) { try await HostsPage($0) },
        .page(host, HostOverview.page),
        .page("\(host)/site", HostSite.page),
        .page("\(host)/events", HostEvents.page),
        .page("\(host)/logs", HostLogs.page),
        .page("\(host)/hardware", HostHardwarePage.page),
        .page("\(host)/diagnosis", HostDiagnosisPage.page),
        .page("\(host)/usage", HostUsagePage.page),
        .page("\(host)/shell", HostShellPage.page),
        .get("\(host)/shell/:recording", HostShellPage.download),
        .get("\(host)/logs/download", HostLogs.download),
    ]

    private static let changing: [Route] = [
        .action("\(host)/logs", HostLogs.request),
        .action("\(host)/diagnosis", HostDiagnosisPage.start),
        .action("\(host)/shell", HostShellPage.setPolicy),
        .action("\(host)/site/retry", HostSite.retry),
        .form("\(host)/site/edit", page: HostSite.editor, submit: HostSite.submit),
        .form("\(host)/labels", page: HostLabelsForm.page, submit: HostLabelsForm.submit),
        .form("\(host)/system", page: HostSystemForm.page, submit: HostSystemForm.submit),
        .form("\(host)/reset", page: HostOperations.resetPage, submit: HostOperations.reset),
        .form("\(host)/power", page: HostPowerForm.page, submit: HostPowerForm.submit),
        power("restart", staysOff: false), power("shutdown", staysOff: true),
        .form("\(host)/maintenance", page: HostOperations.maintenancePage, submit: HostOperations.setMaintenance),
        .form("\(host)/revoke", page: HostOperations.revocationPage, submit: HostOperations.revoke),
        .form("\(host)/delete", page: HostOperations.deletionPage, submit: HostOperations.delete),
    ]

    private static func power(_ page: String, staysOff: Bool) -> Route {
        .form(
            "\(host)/\(page)", page: { try await HostOperations.restartPage($0, staysOff: staysOff) },
            submit: { try await HostOperations.restart($0, staysOff: staysOff) })
    }

    private static let registration: [Route] = [
        .page(ConsolePath.registration, RegistrationPage.page),
        .get("/registration/installers/:project/:name", InstallerList.download),
        .form("/registration/tokens/:project", page: TokenForms.creationPage, submit: TokenForms.create),
        .form("/registration/tokens/:project/:name/delete", page: TokenForms.deletionPage, submit: TokenForms.delete),
        .form("/registration/user-data/:project", page: UserDataForm.page, submit: UserDataForm.submit),
        .form("/registration/by-id/:project", page: HostIDForm.page, submit: HostIDForm.submit),
        // The agent puts this path into its QR code.
        .page("\(host)/pair/:code") { try await PairingPage($0) },
        .action("\(host)/pair/:code", PairingPage.approve),
    ]
}

extension ConsolePath {
    static let unapprovedHosts = "\(hosts)?state=\(HostCategory.unapproved.rawValue)"

    /// Returns the path of a tab or a form of a host.
    static func host(_ host: EdgeHost, page: String) -> String { "\(Self.host(host))/\(page)" }

    /// Returns the page that approves a machine's key.
    static func pairing(_ host: ObjectKey, _ code: PairingCode) -> String {
        of(["hosts", host.namespace, host.name, "pair", code.digits])
    }

    /// Returns "Add hosts" for a project.
    static func registration(in project: String) -> String {
        PageQuery(path: registration).setting("project", to: project).url
    }

    /// Returns a page below "Add hosts".
    static func registration(_ page: String, in project: String) -> String { of(["registration", page, project]) }
}
