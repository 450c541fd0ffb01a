import CorbelAPI
import Reports
import WebUI

extension SiteConnectivity {
    /// Returns the notice that pages show while the site is unreachable; otherwise `nil`.
    func notice(now: Timestamp) -> String? {
        outageMessage(now: now).map {
            "\($0). " + (isShutDown ? "" : "If only its link is down, it keeps running. ")
                + "This information is from its last report."
        }
    }
}
