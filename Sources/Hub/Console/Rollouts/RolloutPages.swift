import CorbelAPI
import HTML
import Reports
import WebUI

/// The FleetRollouts, each as a picture of its waves.
enum RolloutPages {
    static let path = Section.rollouts.path
    static let tabs = [PageLink("Rollouts", path), PageLink("Quarantined images", QuarantinePage.path)]

    static let routes: [Route] = [
        .page(path, list), .form(path + "/new", page: RolloutForm.page, submit: RolloutForm.submit),
        .page(path + "/:project/:name", details), .action(path + "/:project/:name", perform),
        .form(path + "/:project/:name/delete", page: confirmDeletion, submit: delete),
        .page(QuarantinePage.path, QuarantinePage.page),
        .action(QuarantinePage.path + "/:project/:name/release", QuarantinePage.release),
    ]

    static func link(_ rollout: FleetRollout) -> String { path + ConsolePath.of([rollout.namespace, rollout.name]) }

    private static func list(_ context: PageContext) async throws -> any Page {
        var rollouts: [FleetRollout] = []
        for project in context.selectedProjects { rollouts += try await context.list(FleetRollout.self, in: project) }
        let now = context.now
        rollouts.sort { ($0.creationTimestamp ?? now) > ($1.creationTimestamp ?? now) }
        let rows = rollouts.map { rollout -> [HTML] in
            [
                HTML([.link(link(rollout), rollout.name), .detail(TenantName.shortName(rollout.namespace))]),
                status(of: rollout).badge, HTML(text: rollout.progressText), .ago(rollout.creationTimestamp, now: now),
            ]
        }
        let running = try await context.clusters(in: context.project).compactMap(\.pendingUpdate).filter {
            $0.isApproved && !$0.isFinal
        }
        let text = "The approved updates of clusters appear here. A fleet rollout approves many updates in waves."
        var page = BasicPage("Rollouts", section: .rollouts, tabs: tabs) {
            if rows.isEmpty, running.isEmpty { HTML.emptyState("No rollouts", text, icon: .play) }
            if !rows.isEmpty {
                HTML.card("Fleet rollouts") { HTML.table(["Name", "Status", "Progress", "Started"], rows) }
            }
            if !running.isEmpty { HTML.card("Clusters that are being updated") { table(of: running, context.query) } }
        }
        if await context.mayCreate(FleetRollout.self) { page.actions = .creationButton("New rollout", in: path) }
        page.isLive = true
        return page
    }

    private static func table(of updates: [UpdateRow], _ query: PageQuery) -> HTML {
        let cluster = TableColumn<UpdateRow>("Cluster") {
            let author = $0.author.map { " by \($0)" } ?? ""
            HTML([
                .link($0.path, $0.cluster), .detail("\($0.title)\(author), in \(TenantName.shortName($0.namespace))"),
            ])
        }
        let hosts = TableColumn<UpdateRow>("Hosts done") { update in
            let total = update.affectedHosts ?? 0
            total == 0 ? HTML.dash : HTML(text: "\(update.updatedHosts) of \(total)")
        }
        let status = TableColumn<UpdateRow>("Status") { $0.status.badge }
        return HTML.table(updates, query: query, id: { $0.path }, columns: [cluster, status, hosts])
    }

    private static func details(_ context: PageContext) async throws -> any Page {
        let rollout = try await context.read(FleetRollout.self)
        let rows = rollout.entries.map { entry -> [HTML] in
            [
                .link(ConsolePath.update(rollout.namespace, entry.update), entry.update),
                .badge(entry.state.rawValue, tone(of: entry.state)), .prose(entry.message),
            ]
        }
        var page = BasicPage(rollout.name, section: .rollouts, subtitle: rollout.progressText) {
            HTML.card("Waves") { picture(of: rollout) }
            WaitList(waits: rollout.waits, now: context.now).section
            if !rows.isEmpty { HTML.card("Clusters to watch") { HTML.table(["Update", "State", "Reason"], rows) } }
            HTML.card("Settings") { facts(of: rollout) }
        }
        if await context.may("patch", FleetRollout.self, in: rollout.namespace, name: rollout.name) {
            page.actions = buttons(for: rollout)
        }
        page.status = status(of: rollout)
        page.isLive = true
        return page
    }

    private static func picture(of rollout: FleetRollout) -> HTML {
        let waves = rollout.pictures.map { wave -> HTML in
            let isCurrent = wave.number == rollout.currentWave && rollout.phase != .completed
            let cells = wave.cells.map { HTML("span", .class(tone(of: $0).rawValue)) }
            return HTML("li", isCurrent ? Attribute("aria-current", "step") : nil) {
                HTML("strong") { "Wave \(wave.number)" }
                HTML("span", .class("fleet-squares"), Attribute("aria-hidden", "true")) { HTML(cells) }
                HTML.detail(wave.text)
            }
        }
        return HTML("ol", .class("waves")) { HTML(waves) }
    }

    private static func facts(of rollout: FleetRollout) -> HTML {
        HTML.facts {
            HTML.fact("Approved by", rollout.approvedBy ?? "")
            HTML.fact("Soak time", rollout.soak.goNotation)
            HTML.fact("Tolerated failures", String(rollout.maxFailures))
            HTML.fact("Clusters at a time", String(rollout.maxConcurrent))
            HTML.fact("Downtime", rollout.allowsDowntime ? "Approved" : "Not approved")
            HTML.fact("Halts on", rollout.haltQuery?.query ?? "")
        }
    }

    private static func buttons(for rollout: FleetRollout) -> HTML {
        let resume = rollout.count(.failed) > rollout.maxFailures ? "Accept the failures and resume" : "Resume"
        let labels: [(FleetAction, String)] = [(.approve, "Approve next wave"), (.pause, "Pause"), (.resume, resume)]
        let offered = labels.filter { $0.0.applies(to: rollout) }.map { action, label -> HTML in
            let fields = [(name: "verb", value: action.rawValue), (name: "seen", value: version(of: rollout))]
            return .button(label, post: link(rollout), fields: fields, style: action == .approve ? .primary : .normal)
        }
        return HTML(offered + [HTML.button("Delete", link: link(rollout) + "/delete", style: .danger, icon: .trash)])
    }

    /// What must be unchanged for a click to approve the wave, or accept the failures, that the page has shown.
    private static func version(of rollout: FleetRollout) -> String {
        "\(rollout.uid)/\(rollout.generation)/\(rollout.count(.failed))"
    }

    private static func perform(_ context: PageContext) async throws -> Outcome {
        guard let action = FleetAction(rawValue: context.form["verb"]) else { throw StatusError.noSuchPage }
        let (namespace, name) = (context.parameter("project"), context.parameter("name"))
        let rollout = try await context.amend(FleetRollout.self, in: namespace, name: name) { live in
            guard action == .pause || context.form["seen"] == version(of: live) else {
                throw UserFacingError("the rollout has changed in the meantime; look at it again")
            }
            return try action.patch(live)
        }
        return .redirect(link(rollout))
    }

    private static func confirmDeletion(_ context: PageContext) async throws -> any Page {
        let rollout = try await context.read(FleetRollout.self)
        return RemovalPage(
            title: "Delete the rollout \(rollout.name)", section: .rollouts, back: link(rollout),
            consequences: ["Approved updates continue, unless they are paused. The others keep waiting for approval."],
            form: context.form)
    }

    private static func delete(_ context: PageContext) async throws -> Submission {
        let rollout = try await context.read(FleetRollout.self)
        return Submission([.delete(rollout.key)], then: .redirect(path, notice: "\(rollout.name) is deleted."))
    }

    private static func status(of rollout: FleetRollout) -> DisplayStatus {
        switch rollout.phase {
        case .progressing: DisplayStatus(.progress, "In progress")
        case .pendingApproval: DisplayStatus(.attention, "Needs approval")
        case .paused: DisplayStatus(.neutral, "Paused")
        case .halted: DisplayStatus(.danger, "Halted")
        case .completed: DisplayStatus(.success, "Completed")
        }
    }

    private static func tone(of state: FleetRollout.State) -> Tone {
        switch state {
        case .failed: .danger
        case .blocked: .attention
        case .unhealthy, .unreachable: .warning
        case .pending, .skipped: .neutral
        case .updating: .progress
        case .updated: .success
        }
    }
}
