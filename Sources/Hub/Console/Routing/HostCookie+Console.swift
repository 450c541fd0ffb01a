import APIServer

extension HostCookie {
    /// How many seconds the user's choices are remembered: a year.
    static let preferenceLifetime = 365 * 86_400

    static let project = HostCookie(name: "__Host-corbel-project")
    static let theme = HostCookie(name: "__Host-corbel-theme")
    /// Carries a notice across a redirect. In the address, anybody could put words into the console with a link.
    static let notice = HostCookie(name: "__Host-corbel-notice")
}
