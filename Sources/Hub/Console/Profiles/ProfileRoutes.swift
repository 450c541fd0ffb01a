import CorbelAPI
import HTML
import Operations
import WebUI
import YAML

/// The pages below `/profiles`.
enum ProfileRoutes {
    private static let path = "/profiles/:project/:name"

    static let all: [Route] = pages + editors

    private static let pages: [Route] = [
        .page("/profiles") { try await ProfileListPage($0) },
        .form("/profiles/import", page: ProfileImport.page, submit: ProfileImport.submit),
        .page(path) { try await ProfilePage(.layers, $0) },
        .page(path + "/clusters") { try await ProfilePage(.clusters, $0) },
        .page(path + "/versions") { try await ProfilePage(.versions, $0) },
        .page(path + "/history") { try await ProfilePage(.history, $0) },
        .get(path + "/export", export),
        .form(path + "/delete", page: deletionPage, submit: delete),
    ]

    private static let editors: [Route] = [
        ProfileEditor.routes("/profiles/new", start: emptyDraft),
        ProfileEditor.routes(path + "/edit", start: editingDraft),
        ProfileEditor.routes(path + "/restore/:text", start: ProfileHistory.draft),
        ProfileEditor.routes(path + "/clone", start: clonedDraft),
        ProfileEditor.routes(path + "/new-version", start: nextVersionDraft),
    ].flatMap(\.self)

    private static func emptyDraft(_ context: PageContext) async throws -> ProfileDraft {
        let allowed = await context.projects(allowing: "create", ClusterProfile.self)
        guard let project = allowed.first(where: { $0 == context.project }) ?? allowed.first else {
            throw StatusError(.forbidden, "you may not create profiles in any project")
        }
        var profile = ClusterProfile(namespace: project, name: "")
        profile.spec = ["type": "add-on", "version": "1.0.0"]
        return ProfileDraft(profile: profile)
    }

    private static func editingDraft(_ context: PageContext) async throws -> ProfileDraft {
        let stored = try await context.read(ClusterProfile.self)
        return ProfileDraft(profile: stored.editableCopy, base: stored.spec)
    }

    private static func clonedDraft(_ context: PageContext) async throws -> ProfileDraft {
        var profile = try await context.read(ClusterProfile.self).editableCopy
        profile.identify(name: "\(profile.profileName.prefix(58))-copy", version: "1.0.0")
        return ProfileDraft(profile: profile)
    }

    /// Proposes the minor version after the newest one.
    private static func nextVersionDraft(_ context: PageContext) async throws -> ProfileDraft {
        var profile = try await context.read(ClusterProfile.self).editableCopy
        let name = profile.profileName
        let versions = try await context.profiles(in: profile.namespace).filter { $0.profileName == name }
        let newest = versions.compactMap { SemanticVersion($0.version) }.max()
        profile.identify(name: name, version: newest.map { "\($0.major).\($0.minor &+ 1).0" } ?? profile.version)
        var draft = ProfileDraft(profile: profile)
        if let index = profile.layers.firstIndex(where: { $0.name == context.query["upgrade"] }),
            let pack = profile.layers[index].pack,
            let newer = try await context.successor(of: pack, in: profile.namespace)
        {
            draft.profile.layers[index].pack?.version = newer
            draft.pane = .review
        }
        return draft
    }

    /// Downloads the profile; with `?packs=yes`, as `corbel profile export` prints it.
    private static func export(_ context: PageContext) async throws -> Outcome {
        let profile = try await context.read(ClusterProfile.self)
        var text = profile.json.portable.yamlText
        if context.query["packs"] != nil {
            let export = try await ObjectExport(
                profile: "\(profile.name):\(profile.version)", in: profile.namespace, of: context.client)
            let notes = export.packsWithBlobs.map {
                "# This file lacks the charts or large manifests of the pack \($0).\n"
            }
            text = notes.joined() + export.yamlText
        }
        return .download(Array(text.utf8), name: "\(profile.name).yaml", contentType: "application/yaml")
    }

    private static func deletionPage(_ context: PageContext) async throws -> any Page {
        let profile = try await context.read(ClusterProfile.self)
        let clusters = try await context.clusters(in: profile.namespace).filter(profile.isUsed)
        let (form, back) = (context.form, ConsolePath.profile(profile))
        let consequence =
            clusters.isEmpty
            ? "No cluster uses this version. It is deleted at once; its packs and the profile's other versions stay."
            : "The clusters below use this version. They keep running, and it stays until the last of them has moved "
                + "to another one. The deletion cannot be cancelled."
        return BasicPage("Delete \(profile.title)", section: .profiles, breadcrumbs: [PageLink(profile.title, back)]) {
            form.render(submit: "Delete profile", style: .danger, cancel: back, showsYAML: false) {
                HTML.notice(consequence, .warning)
                ProfilePage.table(of: clusters, query: context.query)
            }
        }
    }

    private static func delete(_ context: PageContext) async throws -> Submission {
        let profile = try await context.read(ClusterProfile.self)
        let state = profile.finalizers.isEmpty ? "is deleted" : "will be deleted once no cluster uses it"
        let notice = "The profile \(profile.title) \(state)."
        return Submission([.delete(profile.key)], then: .redirect(ConsolePath.profiles, notice: notice))
    }
}
