import APIMachinery
import CorbelAPI
import HTML
import Planning
import WebUI
import YAML

/// Sets when updates may take hosts down. It shows one empty window after the cluster's own.
struct WindowStep: EditStep {
    let title = "Windows"
    let prefix = "windows."
    let paths = ["spec.update"]

    func fields(for edit: ClusterEdit, _ context: PageContext) -> HTML {
        let form = context.form
        let policy = edit.cluster.updatePolicy
        let days = MaintenanceWindow.Day.allCases.map { Choice($0.rawValue) }
        let cards = (0...policy.windows.count).map { index -> HTML in
            let window = index < policy.windows.count ? policy.windows[index] : nil
            let name = "\(prefix)\(index)."
            let path = "spec.update.windows[\(index)]."
            return HTML.card(window == nil ? "New window" : "Window \(index + 1)") {
                form.checkboxes(
                    name + "days", "Days", days, values: window?.days.map(\.rawValue) ?? [],
                    hint: window == nil ? "" : "To remove the window, select no day.")
                HTML.fieldRow {
                    form.text(
                        name + "start", "Start", value: window?.start ?? "", placeholder: "02:00", path: path + "start")
                    form.text(
                        name + "duration", "Duration", value: window?.duration.goNotation ?? "", placeholder: "3h",
                        path: path + "duration")
                }
            }
        }
        let zone = form.text(
            prefix + "zone", "Time zone", value: policy.timeZone ?? "", hint: "If empty, UTC.",
            placeholder: "Europe/Berlin", path: "spec.update.timeZone")
        return HTML([.card { zone }] + cards)
    }

    func apply(to edit: inout ClusterEdit, _ context: PageContext) throws {
        let form = context.form
        let stored = edit.cluster.updatePolicy.windows
        let windows = try (0...stored.count).compactMap { index -> MaintenanceWindow? in
            let name = "\(prefix)\(index)."
            let days = MaintenanceWindow.Day.allCases.filter { form.all(name + "days").contains($0.rawValue) }
            if days.isEmpty, index < stored.count || form[name + "start"] + form[name + "duration"] == "" { return nil }
            if days.isEmpty { throw FormError("Select at least one day.", field: name + "days") }
            var window = MaintenanceWindow()
            if days.count < 7 { window.days = days }
            window.start = try form.required(name + "start")
            window.json["duration"] = .string(try form.required(name + "duration"))
            let isSame =
                index < stored.count && Set(stored[index].days) == Set(days) && stored[index].start == window.start
                && stored[index].duration == window.duration
            return isSame ? stored[index] : window
        }
        edit.cluster.updatePolicy.windows = windows
        edit.cluster.updatePolicy.timeZone = form.nonEmpty(prefix + "zone")
    }
}

struct LabelStep: EditStep {
    let title = "Labels"
    let prefix = "labels"
    let paths = ["metadata.labels"]

    func fields(for edit: ClusterEdit, _ context: PageContext) -> HTML {
        HTML.card {
            context.form.textArea(
                prefix, "Labels", value: LabelLines.lines(of: edit.cluster.labels).joined(separator: "\n"), rows: 8,
                hint: LabelLines.hint + " They select clusters in lists, fleet rollouts and alert receivers.",
                placeholder: "region=north", path: paths[0])
        }
    }

    func apply(to edit: inout ClusterEdit, _ context: PageContext) throws {
        edit.cluster.labels = try LabelLines.labels(in: prefix, of: context.form)
    }
}

/// Sets the values of each layer that differ in one cluster.
struct OwnValuesStep: EditStep {
    let title = "Values"
    let prefix = "values."
    let paths = ["spec.profiles"]

    func fields(for edit: ClusterEdit, _ context: PageContext) async throws -> HTML {
        let profiles = try await context.profiles(availableTo: edit.cluster)
        let cards = edit.cluster.profiles.flatMap { reference in
            (profiles.profile(for: reference)?.layers ?? []).reversed().map { layer -> HTML in
                let own = reference.overrides.first { $0.name == layer.name }?.values ?? ""
                return HTML.card {
                    context.form.textArea(
                        prefix + layer.name, "Layer \(layer.name)", value: own, rows: own.isEmpty ? 3 : 8,
                        hint: "YAML that overrides the values of the profile \(reference.name).")
                    if !layer.values.isEmpty {
                        HTML.disclosure("The profile's values") { HTML.yamlBlock(layer.values) }
                    }
                }
            }
        }
        return HTML(cards)
    }

    func apply(to edit: inout ClusterEdit, _ context: PageContext) async throws {
        let profiles = try await context.profiles(availableTo: edit.cluster)
        for (index, reference) in edit.cluster.profiles.enumerated() {
            guard let layers = profiles.profile(for: reference)?.layers else { continue }
            let overrides = layers.filter { !context.form[prefix + $0.name].isEmpty }.map { layer in
                LayerOverride {
                    $0.name = layer.name
                    $0.values = context.form.verbatim(prefix + layer.name).replacing("\r\n", with: "\n")
                }
            }
            // A revert can keep a layer that the profile no longer has, and that the form does not show.
            let all = overrides + reference.overrides.filter { own in !layers.contains { $0.name == own.name } }
            if Set(all) != Set(reference.overrides) { edit.cluster.profiles[index].overrides = all }
        }
    }
}

/// Sets the labels and the whole spec.
struct YAMLStep: EditStep {
    let title = "YAML"
    let prefix = "yaml"
    let paths = ["spec", "metadata"]

    func fields(for edit: ClusterEdit, _ context: PageContext) -> HTML {
        HTML.card {
            context.form.textArea(
                prefix, "The labels and the spec of the EdgeCluster", value: edit.cluster.editableText, rows: 28,
                hint: "The API reference in the documentation describes each field.")
        }
    }

    func apply(to edit: inout ClusterEdit, _ context: PageContext) throws {
        let typed = try context.form.yamlObject(prefix)
        var written = edit.cluster
        written.json["metadata", "labels"] = typed["metadata", "labels"]
        written.json["spec"] = typed["spec"]
        var rest = typed
        rest["spec"] = nil
        rest["metadata", "labels"] = nil
        if rest["metadata"] == [:] { rest["metadata"] = nil }
        guard rest == [:], typed["spec"]?.objectValue != nil else {
            throw FormError("This must have `spec`, may have `metadata.labels`, and nothing else.", field: prefix)
        }
        for key in EdgeCluster.revertKeys where written.spec[key] == nil { written.spec[key] = edit.cluster.spec[key] }
        // The API would drop unknown fields with a warning.
        let unknown = EdgeCluster.definition.prune(Unstructured(written)).unknownFields.map { field in
            "\(field.path): unknown field" + (field.similar.first.map { "; did you mean \($0)?" } ?? "")
        }
        try FormError.require(none: LabelSyntax.problems(of: typed["metadata", "labels"] ?? [:], at: "metadata.labels"))
        if let first = unknown.first { throw FormError(first, field: prefix) }
        edit.cluster = written
    }
}
