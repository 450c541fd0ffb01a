import CorbelAPI
import HTML
import WebUI
import YAML

/// What is set for one cluster besides its profiles, variables and pools.
enum ClusterSettingsTab {
    static func page(_ context: PageContext) async throws -> any Page {
        let details = try await ClusterDetails(context)
        let cluster = details.object
        func edit(_ label: String, _ page: String) -> HTML {
            let path = ConsolePath.cluster(cluster, page: "settings", page)
            return details.mayEdit ? .button(label, link: path, style: .small, icon: .edit) : HTML()
        }
        let policy = cluster.updatePolicy
        let windows = policy.windows.map { window in
            let days = window.days.count == 7 ? "Every day" : window.days.map(\.rawValue).joined(separator: ", ")
            return "\(days) from \(window.start) (\(policy.timeZone ?? "UTC")), for \(window.duration.goNotation)"
        }
        let values = cluster.profiles.flatMap { $0.overrides }
        let mayCreate = await context.may("create", ClusterTemplate.self, in: cluster.namespace)
        let template = HTML.button(
            "Save as template", link: ConsolePath.cluster(cluster, page: "template"), style: .small)
        return details.page {
            HTML.columns {
                HTML.card("Maintenance windows", actions: edit("Edit windows", "windows")) {
                    windows.isEmpty ? HTML.paragraph("Updates may take hosts down at any time.") : HTML.bullets(windows)
                }
                HTML.card("Labels", actions: edit("Edit labels", "labels")) {
                    cluster.labels.isEmpty
                        ? HTML.paragraph("There are none.") : HTML.tags(LabelLines.lines(of: cluster.labels))
                }
            }
            HTML.card("Values of this site", actions: edit("Edit values", "values")) {
                if values.isEmpty { HTML.paragraph("The cluster uses the values of its profiles.") }
                for own in values { HTML([HTML("h3") { "Layer \(own.name)" }, .yamlBlock(own.values)]) }
            }
            HTML.card(
                "All settings", actions: .row { HTML([mayCreate ? template : HTML(), edit("Edit as YAML", "yaml")]) }
            ) {
                HTML.yamlBlock(cluster.editableText)
            }
        }
    }
}

extension EdgeCluster {
    /// The labels and the spec as YAML.
    var editableText: String {
        var json: JSONValue = labels.isEmpty ? [:] : ["metadata": ["labels": JSONValue(labels)]]
        json["spec"] = spec
        for key in Self.revertKeys { json["spec", key] = nil }
        return json.yamlText
    }

    /// The fields of the spec that reverts write, and that the editor leaves as they are.
    static let revertKeys = [fields.revert.key, fields.revertedEdits.key, fields.revertApproval.key]
}
