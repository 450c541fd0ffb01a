import CorbelAPI
import WebUI

extension Choice {
    /// Returns a choice for each namespace, with the name of its project as the label.
    static func projects(_ namespaces: [String]) -> [Choice] { namespaces.map { Choice($0, TenantName.shortName($0)) } }
}
