import APIMachinery
import APIServer
import CorbelAPI
import Operations
import Planning
import Reports
import ResourceClient
import WebUI
import YAML

/// Answers the requests of the profile editor. Every button posts the whole draft, and whatever fails, the response
/// is the editor with that draft.
struct ProfileEditor {
    /// The most clusters that are planned for a review. Each may take a run of Helm.
    static let planLimit = 10

    private let context: PageContext
    private var draft: ProfileDraft
    private var review: ProfileReview?
    /// What another user has done to the stored profile since the draft started from it.
    private var conflict: ProfileConflict?

    /// Creates the two routes of an editor.
    ///
    /// - Parameter start: Returns the draft that the editor opens with.
    static func routes(
        _ pattern: String, start: @escaping @Sendable (PageContext) async throws -> ProfileDraft
    ) -> [Route] {
        let open = Route.page(pattern) { context in
            var draft = try await start(context)
            draft.pane = context.query["open"].flatMap { ProfileDraft.Pane($0) } ?? draft.pane
            var editor = ProfileEditor(context: context, draft: draft)
            do {
                if draft.pane == .review { try await editor.check(thenReview: true) }
            } catch {
                editor.show(error)
            }
            return try await editor.page()
        }
        let post = Route.action(pattern) { context in
            let draft = try ProfileDraft(encoded: context.form.verbatim(ProfileDraft.field))
            var editor = ProfileEditor(context: context, draft: draft)
            return try await editor.respond()
        }
        return [open, post]
    }

    private mutating func respond() async throws -> Outcome {
        let pressed = context.form.pressed
        draft.read(context.form)
        do {
            switch (pressed, draft.pane) {
            case ("", .catalogue): break
            case ("", .review): if let saved = try await save() { return saved }
            case ("", _), ("review", _): try await check(thenReview: true)
            case ("check", _): try await check(thenReview: false)
            default:
                let count = draft.profile.layers.count
                draft.perform(pressed)
                if draft.profile.layers.count > count { await startValues() }
                if draft.pane == .review { try await check(thenReview: true) }
            }
        } catch {
            show(error)
        }
        let status = conflict != nil ? 409 : draft.findings.contains(where: \.isError) ? 422 : 200
        return .page(try await page(), status: status)
    }

    /// Gives a new layer the keys below which its charts' values belong, since users otherwise put them at the top.
    private mutating func startValues() async {
        guard case .layer(let index) = draft.pane else { return }
        let packs = await PackVersions(of: draft.profile.layers[index].pack, in: draft.profile.namespace, context)
        // A key without a value would remove what the pack and its presets set for that chart.
        let keys = (packs.selected?.charts ?? []).filter { $0.section == .charts }.map {
            "  \($0.name): {}  # Replace {} with the chart's values, indented below this line.\n"
        }
        if !keys.isEmpty { draft.profile.layers[index].values = "charts:\n" + keys.joined() }
    }

    /// Stores the profile. Returns `nil`, and prepares another review, if the stored one has changed since the last.
    private mutating func save() async throws -> Outcome? {
        let stored = try await refresh()
        guard conflict == nil else {
            try await check(thenReview: true)
            return nil
        }
        let saved = try await write(over: stored, isDryRun: false)
        guard try await context.clusters(in: saved.namespace).contains(where: saved.mayAffect) else {
            return .redirect(ConsolePath.profile(saved), notice: "The profile \(saved.title) is saved.")
        }
        let notice = "The profile \(saved.title) is saved. The updates of its clusters appear below."
        return .redirect(ConsolePath.profile(saved) + "/clusters", notice: notice)
    }

    /// Has the API validate the draft, and the hub plan the clusters that use it.
    private mutating func check(thenReview: Bool) async throws {
        let stored = try await refresh()
        let result = try await write(over: stored, isDryRun: true)
        let clusters = try await context.clusters(in: result.namespace).filter(result.mayAffect).map(\.name)
        let previews: [ProfilePreview]? = try await context.unlessForbidden(else: nil) { [context] in
            try await ProfilePreview.previews(
                of: result, clusters: Array(clusters.prefix(Self.planLimit)), client: context.client,
                planning: context.planning)
        }
        var review = ProfileReview(stored: stored, result: result, clusters: clusters, previews: previews)
        if clusters.isEmpty {
            review.sampleFindings = try await context.unlessForbidden(else: nil) { [context] in
                try await ProfilePreview.sampleFindings(of: result, client: context.client, planning: context.planning)
            }
        }
        self.review = review
        draft.findings = review.findings
        if thenReview { draft.pane = .review }
        openFirstError()
    }

    /// Returns the stored profile, after taking another user's changes into the draft; `nil` for a new profile.
    private mutating func refresh() async throws -> ClusterProfile? {
        guard let base = draft.base else { return nil }
        guard let object = try await context.client.find(draft.profile.key) else {
            (draft.base, conflict) = (nil, .deleted)
            return nil
        }
        let stored = ClusterProfile(object)
        if stored.spec != base {
            conflict = .changed(from: ClusterProfile(json: ["spec": base]), to: stored)
            draft.rebase(onto: stored.spec)
        }
        return stored
    }

    private func write(over stored: ClusterProfile?, isDryRun: Bool) async throws -> ClusterProfile {
        var options = WriteOptions(fieldManager: PageContext.fieldManager)
        options.isDryRun = isDryRun
        options.validation = .strict
        guard var changed = stored else {
            if let existing = try await context.profiles(in: draft.profile.namespace).sameVersion(as: draft.profile) {
                throw FormError("The profile \(existing.title) exists. Choose another version.", field: "spec.version")
            }
            return ClusterProfile(try await context.client.create(Unstructured(draft.profile), options))
        }
        changed.spec = draft.profile.spec
        return ClusterProfile(try await context.client.update(Unstructured(changed), subresource: nil, options))
    }

    private mutating func show(_ error: any Error) {
        let profile = draft.profile
        if let error = error as? FormError {
            draft.findings = error.problems.map { Finding(field: $0.field, message: $0.message) }
        } else if let error = error as? StatusError, error.reason == .invalid, !error.causes.isEmpty {
            draft.findings = error.causes.prefix(Finding.limit).map { Finding($0, in: profile) }
        } else {
            let message = (error as? StatusError)?.message ?? (error as? UserFacingError)?.message ?? "\(error)"
            draft.findings = [Finding(message: message)]
        }
        openFirstError()
    }

    /// Opens a pane with an error, unless the open one has one. A draft with errors cannot be in review.
    private mutating func openFirstError() {
        let errors = draft.findings.filter(\.isError)
        let panes = errors.filter { !$0.field.isEmpty }.map { ProfileDraft.Pane(showing: $0.field) }
        guard !errors.isEmpty, !panes.contains(draft.pane) else { return }
        draft.pane = panes.first ?? (draft.pane == .review ? .general : draft.pane)
    }

    private func page() async throws -> any Page {
        var page = ProfileEditorPage(draft: draft, conflict: conflict)
        let project = draft.profile.namespace
        page.user = context.user.name
        page.isEdited = context.form.fields != nil && draft.profile.spec != draft.base
        if context.form.wantsPreview { page.yaml = draft.profile.json.portable.yamlText }
        if let review, draft.findings.isEmpty, draft.pane != .review { page.verdict = review.verdict }
        switch draft.pane {
        case .layer(let index) where draft.profile.layers.indices.contains(index):
            let packs = await PackVersions(of: draft.profile.layers[index].pack, in: project, context)
            let charts = await ChartViews(of: packs.selected, context)
            page.pane = LayerPane(draft: draft, index: index, packs: packs, charts: charts).html
        case .variable(let index) where draft.profile.variables.indices.contains(index):
            page.pane = VariablePane(draft: draft, index: index).html
        case .catalogue(let index):
            page.pane = await CataloguePane(for: draft, layer: index, context).html
        case .review where review != nil:
            page.pane = review?.html ?? page.pane
        default:
            page.draft.pane = .general
            let projects = await context.projects(allowing: "create", ClusterProfile.self)
            page.pane = GeneralPane(draft: draft, projects: projects).html
        }
        return page
    }
}
