import CorbelAPI
import HTML
import Planning
import Revisions
import WebUI
import YAML

/// What saving a profile would change, in the profile and in the clusters that use it.
struct ProfileReview: Sendable {
    /// `nil` for a new profile.
    let stored: ClusterProfile?
    /// The profile as the API would store it.
    let result: ClusterProfile
    /// The names of the clusters that use the profile.
    let clusters: [String]
    /// The plans of the first clusters; `nil` if the user may not plan.
    let previews: [ProfilePreview]?
    /// Without clusters, what the plan of a made-up one finds; `nil` if there can be no such plan.
    var sampleFindings: [String]?

    /// Duplicate keys, the problems of the plans, and then their warnings about the layers of this profile; each once.
    var findings: [Finding] {
        var (seen, findings) = (Set<String>(), duplicateKeys)
        for preview in previews ?? [] {
            guard case .invalid(let problems, let refuses) = preview.effect else { continue }
            for problem in problems where seen.insert(problem).inserted && findings.count < Finding.limit {
                var finding = Finding(planned: problem, isError: refuses, in: result)
                finding.message += " (cluster \(preview.cluster))"
                findings.append(finding)
            }
        }
        for warning in (previews ?? []).flatMap(\.warnings).map(\.message)
        where seen.insert(warning).inserted && findings.count < Finding.limit {
            let finding = Finding(planned: warning, isError: false, in: result)
            if !finding.field.isEmpty { findings.append(finding) }
        }
        let others = (sampleFindings ?? []) + (previews ?? []).flatMap(\.refusals)
        return findings + others.prefix(Finding.limit).map { Finding(planned: $0, isError: false, in: result) }
    }

    /// The first duplicate key in each layer's values. The hub accepts these, as Helm does, since packs have them.
    private var duplicateKeys: [Finding] {
        result.layers.enumerated().compactMap { index, layer in
            // The expression stops at the next brace, so that it reads no part of the text twice.
            let masked = layer.values.replacing(/\{\{[^{}\n]*+\}\}/.matchingSemantics(.unicodeScalar), with: "macro")
            let documents = try? YAMLDocument.stream(parsing: masked)
            return documents?.first?.duplicateKey.map {
                Finding(
                    field: "spec.layers[\(index)].values", line: $0.line,
                    message: "\($0.message): only the last one counts", isError: false)
            }
        }
    }

    /// The result of a check without findings. Only a plan reads the packs, so without one it promises less.
    var verdict: HTML {
        if previews?.isEmpty == false || sampleFindings != nil {
            return HTML.notice("The hub has found no problems.", .success)
        }
        return HTML.notice(
            "The profile can be saved, but its values have not been checked against its packs. That check needs all "
                + "packs at the hub and, for an add-on profile, an infra profile in the project.")
    }

    var html: HTML {
        let diff = ProfileDiff(from: stored, to: result, oldTitle: "Stored", newTitle: "Yours")
        let rows = (previews ?? []).map { row($0) }
        return HTML.stack {
            HTML.card("Changes") { diff.html }
            HTML.card("Clusters", subtitle: summary) { HTML.table(["Cluster", "Effect"], rows) }
        }
    }

    private var summary: String {
        guard !clusters.isEmpty else {
            let later = " Its values are checked against its packs when a cluster does."
            return "No cluster uses this version." + (sampleFindings == nil ? later : "")
        }
        let users = clusters.count == 1 ? "1 cluster uses" : "\(clusters.count) clusters use"
        guard let previews else {
            return "\(users) this version, and may get an update. To plan them, you need to be allowed to list the "
                + "project's packs and Secrets."
        }
        let rest = clusters.count > previews.count ? " Only the first \(previews.count) were planned." : ""
        return "\(users) this version. An update starts as the cluster's update policy says.\(rest)"
    }

    private func row(_ preview: ProfilePreview) -> [HTML] {
        let name = HTML(text: preview.cluster)
        switch preview.effect {
        case .unchanged: return [name, .badge("No update", .neutral)]
        case .invalid: return [name, .badge("Cannot be planned", .warning)]
        case .update(let plan):
            let notes = ["Impact: \(plan.impact.rawValue)"] + plan.irreversible + [plan.downtime].compactMap(\.self)
            return [name, HTML([HTML.badge("Gets an update", .attention)] + notes.map { HTML.detail($0) })]
        }
    }
}
