import CorbelAPI
import HTML
import WebUI

/// What another user has done to a profile while it was being edited.
enum ProfileConflict: Sendable {
    case changed(from: ClusterProfile, to: ClusterProfile)
    case deleted

    var notice: HTML {
        switch self {
        case .deleted:
            let text = "Nothing has been saved, and your edits are kept. Saving creates the profile again."
            return HTML.notice(text, .attention, title: "Somebody has deleted this profile")
        case .changed(let old, let new):
            let text =
                "Nothing has been saved. Your edits are kept, and now include the changes below. Where you both "
                + "changed the same field or text, yours replaces theirs: check that in the review before you save."
            let diff = ProfileDiff(from: old, to: new, oldTitle: "When you started", newTitle: "Stored now")
            return HTML.notice(text, .attention, title: "Somebody else has changed this profile") { diff.html }
        }
    }
}
