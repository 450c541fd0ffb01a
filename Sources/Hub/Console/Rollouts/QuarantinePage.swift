import CorbelAPI
import HTML
import WebUI

/// The OS images that are or were quarantined.
enum QuarantinePage {
    static let path = Section.rollouts.path + "/quarantine"

    static func page(_ context: PageContext) async throws -> any Page {
        let writable = await context.projects(allowing: "patch", ImageQuarantine.self)
        var rows: [[HTML]] = []
        for project in context.selectedProjects {
            let quarantines = try await context.list(ImageQuarantine.self, in: project)
            rows += quarantines.map { row($0, isWritable: writable.contains(project), now: context.now) }
        }
        let empty = HTML.emptyState("No quarantined images", "No image has failed at two sites.", icon: .shield)
        let subtitle = "Releasing an image resumes the updates that its quarantine has paused."
        var page = BasicPage("Rollouts", section: .rollouts, subtitle: subtitle, tabs: RolloutPages.tabs) {
            rows.isEmpty ? empty : HTML.table(["Image", "Status", "Reason", "Since", ""], rows)
        }
        page.isLive = true
        return page
    }

    private static func row(_ quarantine: ImageQuarantine, isWritable: Bool, now: Timestamp) -> [HTML] {
        let action = path + ConsolePath.of([quarantine.namespace, quarantine.name, "release"])
        let title = String(quarantine.image.prefix { $0 != "@" })
        let released = HTML([.badge("Released", .neutral), .detail(quarantine.approvedBy ?? "")])
        return [
            HTML([HTML(text: title), .detail("\(TenantName.shortName(quarantine.namespace))/\(quarantine.name)")]),
            quarantine.isReleased ? released : HTML.badge("Quarantined", .danger), HTML(text: quarantine.reason),
            HTML.ago(quarantine.creationTimestamp, now: now),
            isWritable && !quarantine.isReleased ? HTML.button("Release", post: action, style: .small) : HTML(),
        ]
    }

    static func release(_ context: PageContext) async throws -> Outcome {
        let quarantine = try await context.read(ImageQuarantine.self)
        let patch = ImageQuarantine.mergePatch { $0.isReleased = true }
        _ = try await Write.patch(quarantine.key, patch).perform(with: context.client)
        return .redirect(path, notice: "The image is released.")
    }
}
