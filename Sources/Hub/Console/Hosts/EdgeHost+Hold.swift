import CorbelAPI
import HTML
import WebUI

extension EdgeHost {
    /// Returns the notice of the host's hold on updates; nothing if it has none.
    func holdNotice(now: Timestamp) -> HTML {
        guard let hold = self.updateHold, hold.isActive(at: now) else { return HTML() }
        return .notice(hold.text(on: self.name), .attention, title: "Updates are held at the site")
    }
}
