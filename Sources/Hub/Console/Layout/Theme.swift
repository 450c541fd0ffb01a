import APIServer
import WebUI

/// The user's choice of colours.
enum Theme: String, Sendable, CaseIterable {
    /// Follows the setting of the browser.
    case system
    case light
    case dark

    /// Remembers the choice in a cookie, so that the server renders it and a page never flashes in other colours.
    static let route = Route.action(ConsolePath.theme) { context in
        let theme = Theme(rawValue: context.form["theme"]) ?? .system
        let cookie = HostCookie.theme.field(holding: theme.rawValue, lifetime: HostCookie.preferenceLifetime)
        return Outcome.redirect(ConsolePath.destination(context.form["to"])).setting(cookie: cookie)
    }.withoutUser

    var label: String { rawValue.prefix(1).uppercased() + rawValue.dropFirst() }
}
