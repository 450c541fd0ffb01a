import CorbelAPI
import HTML
import WebUI

/// The fields of a profile besides its layers and variables. Only a new profile can get another name or version.
struct GeneralPane {
    private static let types = [
        Choice("infra", "Infrastructure", detail: "The operating system, Kubernetes, the network and the storage."),
        Choice("add-on", "Add-on", detail: "Applications on top of an infrastructure profile."),
        Choice("full", "Full", detail: "Infrastructure and applications in one profile."),
    ]

    let draft: ProfileDraft
    /// The namespaces in which the user may create profiles.
    let projects: [String]

    var html: HTML {
        let (form, profile) = (draft.form, draft.profile)
        return HTML.card("Profile") {
            if draft.isNew { identity }
            form.radios("type", "Type", Self.types, value: profile.type?.rawValue ?? "", path: "spec.type")
            form.textArea("description", "Description", value: profile.summary ?? "", rows: 2, path: "spec.description")
        }
    }

    private var identity: HTML {
        let (form, profile) = (draft.form, draft.profile)
        return HTML([
            form.select("project", "Project", Choice.projects(projects), value: profile.namespace),
            form.text(
                "name", "Name", value: profile.sharedName ?? "", hint: "All versions of a profile share it.",
                path: "spec.profileName", isRequired: true),
            form.text(
                "version", "Version", value: profile.version, hint: "A semantic version, such as `1.0.0`.",
                path: "spec.version", isRequired: true),
        ])
    }
}
