import CorbelAPI
import HTML
import Profiles
import Revisions
import WebUI

/// The edits of one version of a profile, newest first, each with its author and its differences.
enum ProfileHistory {
    static func html(of profile: ClusterProfile, mayEdit: Bool, _ context: PageContext) async throws -> HTML {
        let texts = try await context.list(
            SpecRevision.self, in: profile.namespace, labels: "\(SpecRevision.ownerLabel)=\(profile.uid)")
        let edits = texts.flatMap { text in text.edits.map { (edit: $0, text: text) } }
            .sorted { $0.edit.generation > $1.edit.generation }.prefix(SpecRevision.limit)
        guard !edits.isEmpty else { return .notice("The hub has not recorded the profile's text yet.") }
        let cards = edits.enumerated().map { index, entry -> HTML in
            let (edit, text) = entry
            let before = index + 1 < edits.count ? ClusterProfile(json: ["spec": edits[index + 1].text.data]) : nil
            let title = (edit.generation == 1 ? "Created" : "Edited") + (edit.author.map { " by \($0)" } ?? "")
            let path = ConsolePath.profile(profile) + "/restore/\(text.name)"
            let restore = mayEdit ? HTML.button("Restore this text", link: path, style: .small, icon: .history) : HTML()
            let current = index == 0 ? HTML.badge("Current text", .success) : HTML()
            let action = text.data == profile.spec ? current : restore
            return HTML.card(title, subtitle: edit.time?.dateAndTime ?? "", actions: action) {
                if let before {
                    ProfileDiff(
                        from: before, to: ClusterProfile(json: ["spec": text.data]), oldTitle: "Before",
                        newTitle: "After"
                    ).html
                }
            }
        }
        return HTML(cards)
    }

    /// Returns the editor's draft with an earlier text.
    static func draft(_ context: PageContext) async throws -> ProfileDraft {
        let stored = try await context.read(ClusterProfile.self)
        let text = try await context.read(SpecRevision.self, in: stored.namespace, name: context.parameter("text"))
        guard text.label(SpecRevision.ownerLabel) == stored.uid else { throw StatusError.noSuchPage }
        var draft = ProfileDraft(profile: stored.editableCopy, base: stored.spec)
        draft.profile.spec = text.data
        draft.pane = .review
        return draft
    }

    /// Returns a notice if clusters have reverted what the profile still has.
    static func notice(about profile: ClusterProfile, among clusters: [ClusterRow]) -> HTML {
        let names = clusters.filter { cluster in
            cluster.revertedEdits.contains { edit in
                var own = edit
                own.isInPlace = true
                return [own].undone(in: profile) != profile
            }
        }.map(\.name)
        guard !names.isEmpty else { return HTML() }
        let listed = names.prefix(5).joined(separator: ", ") + (names.count > 5 ? " and \(names.count - 5) more" : "")
        return HTML.notice(
            "This version has a change that was reverted in \(listed). It stays out of later updates there, but other "
                + "clusters get it. Correct the profile, or restore an earlier text.", .attention,
            title: "A change is reverted"
        ) { HTML.button("Show the history", link: ConsolePath.profile(profile) + "/history", style: .small) }
    }
}
