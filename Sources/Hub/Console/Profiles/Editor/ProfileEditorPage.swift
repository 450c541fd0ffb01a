import CorbelAPI
import HTML
import WebUI

/// The editor: the stack of layers and the variables, beside the pane that is open.
struct ProfileEditorPage: Page {
    var draft: ProfileDraft
    let conflict: ProfileConflict?
    var pane = HTML()
    /// The YAML that the user has asked to see.
    var yaml: String?
    /// What a check that has just found nothing says.
    var verdict = HTML()
    /// The user, for whom the browser keeps the draft.
    var user = ""
    /// Whether the draft has changes that are not saved.
    var isEdited = false

    private var profile: ClusterProfile { draft.profile }

    var title: String { draft.isNew ? "New profile" : "Edit \(profile.title)" }
    var section: Section? { .profiles }
    var subtitle: String { "Nothing is stored until you have reviewed and saved your changes." }
    var breadcrumbs: [PageLink] { draft.isNew ? [] : [PageLink(profile.title, ConsolePath.profile(profile))] }

    var content: HTML {
        let form = FormState(preview: yaml)
        let cancel = draft.isNew ? ConsolePath.profiles : ConsolePath.profile(profile)
        return form.render(submit: buttons.main, cancel: cancel, buttons: buttons.others) {
            HTML.hidden(ProfileDraft.field, draft.encoded)
            keptDraft
            results
            HTML("div", .class("profile-columns")) {
                HTML.stack { HTML([general, layers, variables]) }
                pane
            }
        }
    }

    /// The script shows this if the browser has kept a draft from an earlier visit.
    private var keptDraft: HTML {
        let state = draft.pane == .review ? "review" : isEdited ? "edited" : "stored"
        func button(_ label: String, _ action: String) -> HTML {
            HTML("button", .class("button small"), Attribute("type", "button"), Attribute("name", action)) { label }
        }
        return HTML("div", Attribute("data-draft", state), Attribute("data-user", user), Attribute("hidden")) {
            HTML.notice("This browser has kept the changes that you made here earlier.", title: "Unsaved draft") {
                HTML.row {
                    HTML([button("Continue with the draft", "resume"), button("Discard the draft", "discard")])
                }
            }
        }
    }

    private var buttons: (main: String, others: HTML) {
        switch draft.pane {
        case .review: return ("Save", FormState().button("Back", value: "open general"))
        case .catalogue: return ("Search", FormState().button("Review changes", value: "review"))
        default: return ("Review changes", FormState().button("Check", value: "check"))
        }
    }

    private var results: HTML {
        var notices = [conflict?.notice ?? HTML(), verdict]
        if !draft.findings.isEmpty {
            let hasErrors = draft.findings.contains(where: \.isError)
            let list = HTML("ul", .class("bullets")) { HTML(draft.findings.map { item($0) }) }
            let title = hasErrors ? "The profile cannot be saved like this" : "The hub has warnings"
            notices.append(HTML.notice("", hasErrors ? .danger : .warning, title: title) { list })
        }
        let all = HTML(notices)
        guard !all.isEmpty else { return all }
        return HTML("div", .class("form-result stack"), Attribute("tabindex", "-1"), Attribute("autofocus")) { all }
    }

    private func item(_ finding: Finding) -> HTML {
        let pane = ProfileDraft.Pane(showing: finding.field)
        let place = name(of: pane) + (finding.line.map { ", line \($0)" } ?? "")
        return HTML("li") {
            if !finding.field.isEmpty { HTML([opener(place, pane), HTML(text: ": ")]) }
            HTML.prose(finding.message)
        }
    }

    private func name(of pane: ProfileDraft.Pane) -> String {
        switch pane {
        case .layer(let index): "Layer \(profile.layers.dropFirst(index).first?.name ?? "")"
        case .variable(let index): "Variable \(profile.variables.dropFirst(index).first?.name ?? "")"
        default: "Profile"
        }
    }

    private var general: HTML {
        HTML.card { HTML("ul", .class("profile-list")) { HTML("li") { opener("Name, version and type", .general) } } }
    }

    private var layers: HTML {
        let all = profile.layers
        let stack = all.indices.map { index -> LayerStack.Layer in
            var layer = LayerStack.Layer(all[index])
            layer.isCurrent = draft.pane == .layer(index)
            layer.control = opener(layer.name, .layer(index))
            layer.accessory = controls(ofLayer: index, among: all)
            return layer
        }
        let add = FormState().button("Add layer", value: "open catalogue", style: .small, icon: .plus)
        return HTML.card("Layers", actions: add) {
            if all.isEmpty { HTML.muted("Add a layer to begin.") } else { LayerStack(layers: stack).html }
        }
    }

    /// Offers only the moves that keep, or restore, the order of the types.
    private func controls(ofLayer index: Int, among all: [ProfileLayer]) -> HTML {
        let layer = all[index]
        var controls: [HTML] = []
        if index + 1 < all.count, all[index + 1].type <= layer.type {
            controls.append(control("↑", "Move \(layer.name) up", "raise-layer \(index)"))
        }
        if index > 0, layer.type <= all[index - 1].type {
            controls.append(control("↓", "Move \(layer.name) down", "raise-layer \(index - 1)"))
        }
        return HTML(controls)
    }

    private var variables: HTML {
        let items = profile.variables.enumerated().map { index, variable in
            HTML("li") { opener(variable.name, .variable(index)) }
        }
        let list = HTML("ul", .class("profile-list")) { HTML(items) }
        let add = FormState().button("Add variable", value: "add-variable", style: .small, icon: .plus)
        return HTML.card("Variables", actions: add) {
            items.isEmpty ? HTML.muted("Values that each cluster sets.") : list
        }
    }

    /// Creates a button that looks like a link. A real link would leave the draft behind.
    private func opener(_ label: String, _ pane: ProfileDraft.Pane) -> HTML {
        let own: [Attribute?] = [.class("profile-link"), draft.pane == pane ? Attribute("aria-current", "true") : nil]
        return HTML("button", attributes: own + Self.submitting("open \(pane.name)")) { label }
    }

    private func control(_ symbol: String, _ label: String, _ command: String) -> HTML {
        let own: [Attribute?] = [.class("button small"), Attribute("aria-label", label), Attribute("title", label)]
        return HTML("button", attributes: own + Self.submitting(command)) { symbol }
    }

    private static func submitting(_ command: String) -> [Attribute?] {
        [Attribute("name", FormState.buttonField), Attribute("value", command), Attribute("formnovalidate")]
    }
}

extension ProfileDraft {
    /// Renders fields with the draft's values, and with the errors of the last check.
    var form: FormState {
        FormState(problems: findings.filter(\.isError).map { FormError.Problem(field: $0.field, message: $0.message) })
    }
}
