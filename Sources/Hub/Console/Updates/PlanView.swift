import CorbelAPI
import HTML
import Planning
import Revisions
import WebUI

/// A plan for a user to review: its impact and its risks, and then what changes. For a cluster that does not exist
/// yet, it lists the layers to install instead.
struct PlanView {
    let plan: PlanRecord
    /// The problems that would block or endanger the plan.
    var findings: [Finding] = []
    /// The maintenance window that the change waits for, in words.
    var window: String?
    var contentCheck: ContentCheck?
    var endOfLife: EndOfLife?
    /// What the site does if the new OS image cannot reach the hub.
    var fallback: String?

    private var isCreation: Bool { plan.fromRevision == nil && plan.layers.allSatisfy { $0.change == .added } }

    /// All parts, as blocks of a page.
    var html: HTML {
        let (title, badge) = isCreation ? ("Plan", HTML()) : ("Impact", plan.impact.badge)
        return HTML([HTML.card(title, actions: badge) { summary }, details])
    }

    /// The effect, the findings and the warnings.
    var summary: HTML {
        var notices = findings.map(Self.notice(of:)) + plan.warnings.map { HTML.notice($0.message, .warning) }
        notices += plan.irreversible.map { HTML.notice($0, .warning, title: "Cannot be undone") }
        if let steps = plan.laterSteps { notices.append(HTML.notice(steps, .neutral, title: "Several steps")) }
        if let downtime = plan.downtime { notices.append(HTML.notice(downtime, .warning, title: "Downtime")) }
        if let fallback { notices.append(HTML.notice(fallback, .neutral, title: "Fallback")) }
        if let endOfLife { notices.append(HTML.notice(endOfLife.sentence, endOfLife.hasPassed ? .warning : .neutral)) }
        let effect = isCreation ? "The hosts join in the order below, and then the layers are installed." : plan.effect
        let checks: String? = contentCheck?.sentence.map { "\($0.prefix(1).uppercased())\($0.dropFirst())." }
        return HTML.stack {
            HTML.paragraph(effect)
            if let window { HTML.paragraph("When: \(window).") }
            HTML(notices)
            Self.notice("Look closely", listing: plan.highlights, .warning)
            Self.notice("Pods that restart", listing: plan.restarts, .neutral)
            HTML.detail(checks ?? "")
        }
    }

    /// The cards of the layers, the variables and the hosts.
    var details: HTML {
        if isCreation { return HTML([newLayers, newVariables, hosts]) }
        let variables = ChangeBlock.all(of: plan.variables).map(Self.diff(of:))
        let card = variables.isEmpty ? HTML() : HTML.card("Variables") { HTML.stack { HTML(variables) } }
        return HTML(
            plan.layers.map(Self.card(of:)) + [packages, settings, card, plan.impact.touchesHosts ? hosts : HTML()])
    }

    private var packages: HTML {
        guard let contentCheck, !contentCheck.packageChanges.isEmpty else { return HTML() }
        return HTML.card("Packages") {
            HTML.paragraph("Vulnerabilities: \(contentCheck.fixes ?? "").")
            HTML.disclosure("Packages that change", isOpen: contentCheck.packageChanges.count <= 20) {
                HTML.bullets(contentCheck.packageChanges)
            }
        }
    }

    private var settings: HTML {
        let blocks = ChangeBlock.all(of: PlanRecord.Layer { $0.changes = plan.settings })
        return plan.settings.isEmpty ? HTML() : HTML.card("Settings") { HTML(blocks.map(Self.diff(of:))) }
    }

    private static func notice(_ title: String, listing sentences: [String], _ tone: Tone) -> HTML {
        guard !sentences.isEmpty else { return HTML() }
        return HTML.notice("", tone, title: title) {
            HTML("ul") { HTML(sentences.map { text in HTML("li") { text } }) }
        }
    }

    static func notice(of finding: Finding) -> HTML {
        let (tone, title): (Tone, String) =
            switch finding.severity {
            case .blocks: (.danger, "Blocker")
            case .risks: (.warning, "Risk")
            case .warns: (.neutral, "Warning")
            }
        return HTML.notice(finding.message, tone, title: title) { HTML.paragraph("Remedy: \(finding.remedy).") }
    }

    private static func card(of layer: PlanRecord.Layer) -> HTML {
        let packs = (layer.from == layer.to ? [layer.to] : [layer.from, layer.to]).compactMap(\.self)
        let notes = [layer.change.rawValue, packs.joined(separator: " → "), "profile \(layer.profile)"]
        let subtitle = notes.filter { !$0.isEmpty }.joined(separator: " · ")
        let blocks = ChangeBlock.all(of: layer)
        let badge = blocks.contains { $0.heading.impact == layer.impact } ? HTML() : layer.impact.badge
        return HTML.card("Layer \(layer.name)", subtitle: subtitle, actions: badge) { HTML(blocks.map(diff(of:))) }
    }

    private static func diff(of block: ChangeBlock) -> HTML {
        let heading = block.heading
        let caption = HTML([
            heading.impact?.badge ?? HTML(), heading.subject.isEmpty ? HTML() : HTML.code(heading.subject),
            heading.reason.isEmpty ? HTML() : HTML.muted(heading.reason),
        ])
        let diff = DiffView(from: block.current, to: block.pending, oldTitle: "Current", newTitle: "Pending").html
        // Of an object that is on one side only, no line is folded as unchanged.
        let lines = block.current.isEmpty || block.pending.isEmpty ? block.lineCount : 0
        return HTML("figure", .class("plan-change")) {
            if !caption.isEmpty { HTML("figcaption") { caption } }
            if lines > 80 {
                HTML("details") { HTML([HTML("summary", .class("diff-fold")) { "\(lines) lines" }, diff]) }
            } else {
                diff
            }
        }
    }

    private var newLayers: HTML {
        let rows = plan.layers.map { layer -> [HTML] in
            // A new cluster's plan has the number of objects of each kind.
            let counts = layer.changes.filter { $0.path.hasPrefix("manifests/") }.compactMap { $0.to?.intValue }
            let objects = counts.isEmpty ? "–" : String(counts.reduce(0, +))
            return [layer.name, layer.type.rawValue, layer.to ?? "–", layer.profile, objects].map { HTML(text: $0) }
        }
        return Self.card("Layers", ["Layer", "Type", "Pack", "Profile", "Objects"], rows)
    }

    private var newVariables: HTML {
        let rows = plan.variables.map { variable -> [HTML] in
            let value = variable.to.map { HTML.code($0.plainText) } ?? HTML.dash
            return [HTML(text: variable.name), value, HTML(text: variable.profile)]
        }
        return Self.card("Variables", ["Variable", "Value", "Profile"], rows)
    }

    private var hosts: HTML {
        let rows = plan.hosts.enumerated().map { index, host -> [HTML] in
            ["\(index + 1)", host.name, host.pool, host.role.rawValue].map { HTML(text: $0) } + [host.impact.badge]
        }
        return Self.card("Hosts", ["Order", "Host", "Pool", "Role"] + (isCreation ? [] : ["Impact"]), rows)
    }

    private static func card(_ title: String, _ headings: [String], _ rows: [[HTML]]) -> HTML {
        rows.isEmpty ? HTML() : HTML.card(title) { HTML.table(headings, rows) }
    }
}

extension PlanView {
    /// Shows a plan that `Planning` has made, with its preflight findings if it has any.
    init(_ planned: ClusterPlan) {
        let preflight = planned.preflight
        self.init(
            plan: planned.plan.record, findings: preflight?.findings ?? [], window: preflight?.window?.text,
            contentCheck: preflight?.content, endOfLife: preflight?.endOfLife, fallback: preflight?.fallback)
    }
}
