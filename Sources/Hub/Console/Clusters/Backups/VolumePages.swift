import APIMachinery
import CorbelAPI
import HTML
import Reports
import Revisions
import WebUI

/// The backups of a cluster's volumes, and their restores.
enum VolumePages {
    /// The hidden field that identifies the plan that the user has seen.
    private static let reviewedField = "reviewed"

    /// Shows the site's last report, and so needs no connection to the site.
    static func card(of cluster: EdgeCluster, now: Timestamp) -> HTML {
        let report = cluster.volumeReport
        let rows = report.claims.map { claim -> [HTML] in
            [
                .value(claim.name), HTML([badge(of: claim, now: now), .detail(claim.restore ?? claim.failure ?? "")]),
                .ago(claim.backedUpAt, now: now), claim.consistency.map(badge(of:)) ?? .dash,
            ]
        }
        let open = HTML.button("Back up or restore", link: ConsolePath.cluster(cluster, page: "backups", "volumes"))
        let more = report.total > rows.count ? "The first \(rows.count) of \(report.total)." : ""
        return HTML.card("Volumes", subtitle: more, actions: cluster.currentBackup.volumes == nil ? HTML() : open) {
            rows.isEmpty
                ? HTML.paragraph("The site has reported no PersistentVolumeClaims.")
                : HTML.table(["Claim", "State", "Newest backup", "Consistency"], rows)
        }
    }

    private static func badge(of claim: VolumeReport.Claim, now: Timestamp) -> HTML {
        if claim.restore != nil { return .badge("Restoring", .progress) }
        if claim.failure != nil { return .badge("Failed", .danger) }
        if claim.backedUpAt == nil { return .badge("No backup", .warning) }
        return claim.deadline.map { $0 <= now } == true ? .badge("Overdue", .warning) : .badge("Backed up", .success)
    }

    private static func badge(of consistency: VolumeBackup.Consistency) -> HTML {
        .badge(consistency.rawValue, consistency == .inconsistent ? .warning : .neutral)
    }

    /// Shows the site's own objects, which include the backups of claims that were deleted.
    static func list(_ context: PageContext) async throws -> any Page {
        let frame = try await WorkloadFrame(context)
        let content = try await frame.fromSite {
            let backups = try await backups(at: frame.site).map { row($0, frame) }
            let restores = try await frame.site.list(.volumeRestore, in: VolumeBackup.namespace).map {
                VolumeRestore($0)
            }
            .sorted { $0.creationTimestamp ?? context.now > $1.creationTimestamp ?? context.now }
            return HTML.stack {
                if !restores.isEmpty {
                    HTML.card("Restores") {
                        HTML.table(["Claims", "State", "Started"], restores.map { row($0, now: context.now) })
                    }
                }
                HTML.card("Backups") {
                    backups.isEmpty
                        ? HTML.paragraph("The policy selects no claim.")
                        : HTML.table(["Claim", "Backups", "Newest", "Consistency", ""], backups)
                }
            }
        }
        var page = page("Volumes", frame, content)
        page.isLive = true
        return page
    }

    private static func row(_ backup: VolumeBackup, _ frame: WorkloadFrame) -> [HTML] {
        let path = ConsolePath.cluster(
            frame.cluster, page: "backups", "volumes", backup.claimNamespace, backup.claimName)
        let buttons = HTML.row {
            HTML.button("Back up now", post: path, style: .small)
            if !backup.points.isEmpty { HTML.button("Restore", link: path + "/restore", style: .small) }
        }
        let machine = backup.virtualMachine.map { "A disk of \($0)" }
        return [
            HTML([.value(backup.claim), .detail(machine ?? "")]),
            HTML([.value("\(backup.points.count)"), .detail(backup.progress ?? backup.failure ?? "")]),
            .ago(backup.points.first?.time, now: frame.details.now),
            backup.points.first.map { badge(of: $0.consistency) } ?? .dash, frame.mayChange ? buttons : HTML(),
        ]
    }

    private static func row(_ restore: VolumeRestore, now: Timestamp) -> [HTML] {
        let tone: Tone = restore.phase == .completed ? .success : restore.phase == .failed ? .danger : .progress
        return [
            .value(restore.claims.joined(separator: ", ")),
            HTML([.badge(restore.phase.rawValue, tone), .detail(restore.message)]),
            .ago(restore.creationTimestamp, now: now),
        ]
    }

    static func backUp(_ context: PageContext) async throws -> Outcome {
        let (frame, backup) = (try await WorkloadFrame(context), named(in: context))
        let patch = VolumeBackup.mergePatch { $0.request = "\(context.now.microseconds)" }
        try await frame.site.write(
            "PATCH", WorkloadKind.volumeBackup.path(in: backup.namespace, name: backup.name), patch)
        return .redirect(listPath(frame), notice: "A backup of \(backup.claim) is requested.")
    }

    // MARK: Restoring

    static func restorePage(_ context: PageContext) async throws -> any Page {
        let (frame, form) = (try await WorkloadFrame(context), context.form)
        guard let backup = try await backups(at: frame.site).first(where: { $0.name == named(in: context).name }) else {
            throw StatusError.noSuchPage
        }
        let points = backup.points.map { point in
            let age = HumanDuration.text(max(context.now - (point.time ?? context.now), .zero))
            return Choice(point.id, "\(age) ago, \(point.consistency.rawValue), \(ByteCount.text(Int64(point.bytes)))")
        }
        // `restore` has reported why there is no plan.
        let plan = form.isSubmitted ? (try? await Self.plan(frame, context)) : nil
        let (label, style) = plan == nil ? ("Show the plan", ButtonStyle.primary) : ("Restore", .danger)
        let content = form.render(submit: label, style: style, cancel: listPath(frame), showsYAML: false) {
            HTML.card("What to restore", subtitle: "Nothing changes before you confirm.") {
                form.select("backup", "Backup", points)
                if let machine = backup.virtualMachine {
                    form.checkbox("machine", "Restore the virtual machine \(machine), with all its disks", isOn: true)
                }
                form.text(
                    "target", "Another claim", hint: "Gets the data instead, and is created if it does not exist.")
            }
            if let plan {
                HTML.consequences(plan.consequences) {
                    HTML.hidden(reviewedField, plan.restore.spec.encodedText)
                    if let name = plan.confirmation { form.confirmation(of: name) }
                }
            }
        }
        return page("Restore \(backup.claim)", frame, content)
    }

    static func restore(_ context: PageContext) async throws -> Submission {
        let frame = try await WorkloadFrame(context)
        let plan = try await plan(frame, context)
        guard context.form[reviewedField] == plan.restore.spec.encodedText else { return .again }
        if let name = plan.confirmation { try context.form.requireConfirmation(of: name) }
        return Submission([]) { _ in
            try await frame.site.write(
                "POST", WorkloadKind.volumeRestore.path(in: VolumeBackup.namespace), plan.restore.json)
            return .redirect(listPath(frame), notice: "The restore has started.")
        }
    }

    private static func plan(_ frame: WorkloadFrame, _ context: PageContext) async throws -> VolumeRestorePlan {
        let (named, backups) = (named(in: context), try await backups(at: frame.site))
        var options = VolumeRestorePlan.Options(subject: named.claim)
        if context.form.isChecked("machine"),
            let machine = backups.first(where: { $0.name == named.name })?.virtualMachine
        {
            options.subject = "\(named.claimNamespace)/\(machine)"
            options.isVirtualMachine = true
        }
        options.backup = try context.form.required("backup")
        options.target = context.form.nonEmpty("target")
        let claims = try await frame.site.list(.claim, in: named.claimNamespace).map(\.name)
        return try VolumeRestorePlan(options, backups: backups, claims: Set(claims), now: context.now)
    }

    private static func named(in context: PageContext) -> VolumeBackup {
        VolumeBackup(claim: context.parameter("claim"), in: context.parameter("namespace"))
    }

    private static func backups(at site: SiteClient) async throws -> [VolumeBackup] {
        try await site.list(.volumeBackup, in: VolumeBackup.namespace).map { VolumeBackup($0) }
    }

    private static func listPath(_ frame: WorkloadFrame) -> String {
        ConsolePath.cluster(frame.cluster, page: "backups", "volumes")
    }

    private static func page(_ title: String, _ frame: WorkloadFrame, _ content: HTML) -> BasicPage {
        let links = [
            PageLink(to: frame.cluster), PageLink("Backups", ConsolePath.cluster(frame.cluster, page: "backups")),
        ]
        return BasicPage(title, section: .fleet, breadcrumbs: links) { HTML([frame.site.notices, content]) }
    }
}
