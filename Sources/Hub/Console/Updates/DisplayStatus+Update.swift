import CorbelAPI
import WebUI

extension DisplayStatus {
    init(_ update: ClusterUpdate) {
        switch update.phase {
        case _ where update.awaitsWindow: self.init(.progress, "Outside window")
        case .pendingApproval where update.isAborted: self.init(.neutral, "Discarding")
        case .pendingApproval where update.isApproved: self.init(.progress, "Approved")
        case .pendingApproval: self.init(.attention, "Pending approval")
        case .progressing where update.isAborted, .paused where update.isAborted: self.init(.progress, "Aborting")
        case .progressing: self.init(.progress, "Progressing")
        case .paused: self.init(.attention, "Paused")
        case .halted: self.init(.danger, "Halted")
        case .completed: self.init(.success, "Completed")
        case .aborted: self.init(.neutral, "Aborted")
        case .superseded: self.init(.neutral, "Superseded")
        }
    }
}
