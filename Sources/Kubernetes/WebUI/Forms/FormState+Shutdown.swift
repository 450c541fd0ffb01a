public import CorbelAPI
public import HTML

// The form that shuts a site down, in the console and in the local UI.
extension FormState {
    private static let timeouts = [
        Choice("2m", "2 minutes"), Choice("5m", "5 minutes"), Choice("15m", "15 minutes"), Choice("1h", "1 hour"),
    ]
    private static let absences = [
        Choice("4h", "4 hours"), Choice("24h", "1 day"), Choice("72h", "3 days"), Choice("336h", "14 days"),
        Choice("4320h", "180 days"),
    ]

    /// Returns what a shutdown does, and the fields of its form.
    public func shutdownFields(of cluster: String) -> HTML {
        HTML.consequences(SiteShutdown.consequences) {
            select("timeout", "All hosts are off within", Self.timeouts, value: "5m")
            select("back-in", "Raise an alert unless the site is back within", Self.absences, value: "24h")
            confirmation(of: cluster)
        }
    }

    /// Returns the shutdown that the user has asked for.
    ///
    /// - Throws: ``FormError`` or `StatusError` if it is not confirmed, or a duration is invalid.
    public func shutdown(of cluster: String, now: Timestamp) throws -> SiteShutdown {
        try requireConfirmation(of: cluster)
        return try SiteShutdown(
            timeout: Duration(goNotation: self["timeout"]) ?? .zero,
            backIn: Duration(goNotation: self["back-in"]) ?? .zero, now: now)
    }
}
