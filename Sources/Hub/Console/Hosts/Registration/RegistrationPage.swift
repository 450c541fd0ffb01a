import CorbelAPI
import HTML
import WebUI

/// "Add hosts": the steps from a bare machine to a registered host, and what is waiting in a project.
struct RegistrationPage: Page {
    let title = "Add hosts"
    let section: Section? = .hosts
    let isLive = true

    private let project: String
    private let now: Timestamp
    private let installers: InstallerList
    /// `nil` if the user may not see tokens.
    private let tokens: TokenList?
    private let hosts: [HostRow]
    private let mayAdd: Bool

    static func page(_ context: PageContext) async throws -> any Page {
        if let project = context.project ?? (context.projects.count == 1 ? context.projects.first : nil) {
            return try await RegistrationPage(in: project, context)
        }
        let projects = await context.projects(allowing: "create", EdgeHost.self)
        let text =
            projects.isEmpty
            ? "You may add hosts to no project. Ask an administrator for the role `edit` in one."
            : "A host belongs to one project, and only that project's clusters can use it."
        let buttons = projects.prefix(30).map {
            HTML.button(TenantName.shortName($0), link: ConsolePath.registration(in: $0), icon: .folder)
        }
        return BasicPage("Add hosts", section: .hosts) {
            HTML.emptyState("Choose a project", text, icon: .folder) { HTML(buttons) }
        }
    }

    /// Returns a page below this one.
    static func form(_ title: String, in project: String, @HTMLBuilder content: () -> HTML) -> any Page {
        let breadcrumbs = [PageLink("Add hosts", ConsolePath.registration(in: project))]
        return BasicPage(
            title, section: .hosts, breadcrumbs: breadcrumbs, subtitle: subtitle(project), content: content)
    }

    private static func subtitle(_ project: String) -> String { "Project \(TenantName.shortName(project))" }

    private init(in project: String, _ context: PageContext) async throws {
        self.project = project
        now = context.now
        installers = try await InstallerList(in: project, context)
        tokens = try await TokenList(in: project, context)
        hosts = try await context.hosts(in: project)
        mayAdd = await context.may("create", EdgeHost.self, in: project)
    }

    var subtitle: String { Self.subtitle(project) }

    var content: HTML {
        waiting
        HTML.card { steps }
        if let tokens { HTML.card("Registration tokens") { tokens.table } }
    }

    private var steps: HTML {
        let hasHosts = hosts.contains { $0.state == .ready || $0.state == .inUse }
        let isDone = [!installers.isEmpty, tokens?.hasValid ?? false, hasHosts, hasHosts]
        let next = isDone.firstIndex(of: false)
        let states = isDone.indices.map { index -> StepState in
            isDone[index] ? .done : index == next ? .current : .upcoming
        }
        return .steps {
            HTML.step("Add an installer to the project", states[0]) { installers.html }
            HTML.step("Create a registration token", states[1]) { tokenStep }
            HTML.step("Download the site's ISO", states[2]) { userDataStep }
            HTML.step("Boot the machines", states[3]) { bootStep(hasHosts) }
        }
    }

    private var tokenStep: HTML {
        let text = "A machine that presents a token registers by itself. Without one, you approve each machine."
        guard tokens?.mayCreate == true else {
            return .paragraph(text + " Only the project's administrators create tokens.")
        }
        return step(text, "Create a token", page: "tokens", icon: .key)
    }

    private var userDataStep: HTML {
        let text = "The ISO installs a machine, and tells it its hub, its token, and any name, proxy or static address."
        return mayAdd ? step(text, "Download an ISO", page: "user-data", icon: .download) : .paragraph(text)
    }

    private func bootStep(_ hasHosts: Bool) -> HTML {
        let text =
            "Turn off Secure Boot unless the installer is signed for it, attach the ISO as a CD or write it to a "
            + "USB stick, and boot from it. The installer writes to "
            + "the only disk. A machine without a token then shows its name, a pairing code and a QR code: scan "
            + "that with a phone, or register the machine by its ID."
        guard mayAdd else { return .paragraph(text) }
        let register = HTML.button("Register by ID", link: ConsolePath.registration("by-id", in: project), icon: .host)
        let next = hasHosts ? HTML.button("Create a cluster", link: ConsolePath.newCluster, icon: .cluster) : HTML()
        return HTML([.paragraph(text), .row { HTML([register, next]) }])
    }

    private func step(_ text: String, _ label: String, page: String, icon: Icon) -> HTML {
        let button = HTML.button(label, link: ConsolePath.registration(page, in: project), icon: icon)
        return HTML([.paragraph(text), .row { button }])
    }

    /// The hosts that are not usable yet, newest first.
    private var waiting: HTML {
        let rows = hosts.filter { $0.state == .unapproved || $0.state == .unregistered }
        guard !rows.isEmpty else { return HTML() }
        let shown = rows.sorted { $1.created ?? now < $0.created ?? now }.prefix(20)
        let subtitle = shown.count < rows.count ? "The newest \(shown.count) of \(rows.count)." : ""
        let tone: Tone? = rows.contains { $0.state == .unapproved } ? .attention : nil
        let all = HTML.button("All hosts", link: ConsolePath.hosts, style: .small)
        return .card("Waiting hosts", subtitle: subtitle, tone: tone, actions: all) {
            HTML.table(["Host", "State", "Address", "Added", ""], shown.map(cells))
        }
    }

    private func cells(_ row: HostRow) -> [HTML] {
        let path = row.path
        let review = row.state == .unapproved && mayAdd ? HTML.button("Review", link: path, style: .small) : HTML()
        let added = HTML.ago(row.created, now: now)
        return [.link(path, row.name), row.status.badge, row.address.map(HTML.code) ?? .dash, added, review]
    }
}

extension PageContext {
    /// Returns the route's parameter `:project`.
    ///
    /// - Throws: `notFound` unless it is one of the user's projects.
    func registrationProject() throws -> String {
        guard projects.contains(parameter("project")) else { throw StatusError.noSuchPage }
        return parameter("project")
    }
}
