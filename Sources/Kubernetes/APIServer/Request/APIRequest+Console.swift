extension APIRequest {
    /// The first segments of the console's paths, and that of the local UI's.
    private static let consoleSegments: Set<Substring> = [
        "alerts", "assets", "audit", "clusters", "hosts", "packs", "profiles", "registration", "rollouts", "session",
        "settings", "setup", "system", "updates", "docs", "login", "host", "inventory", "patches",
    ]

    /// Returns whether an authority is that of a site's web service: its first label is `svc-` and 24 more characters.
    public static func isForSiteService(authority: String) -> Bool {
        authority.utf8.starts(with: "svc-".utf8) && authority.utf8.prefix { $0 != UInt8(ascii: ".") }.count == 28
    }

    /// Whether the request is for the console and not for the API.
    public var isForConsole: Bool { Self.isForConsole(path: path[...], accept: accept) }

    /// Returns whether a request is for the console. Only for those does the ``SessionCookie`` count.
    ///
    /// Both answer at `/`: browsers get a page or its events, and other clients the list of the API's paths.
    public static func isForConsole(path: Substring, accept: String) -> Bool {
        if path == "/" { return accept.hasPrefix("text/html") || accept == "text/event-stream" }
        guard path.hasPrefix("/"), consoleSegments.contains(path.dropFirst().prefix { $0 != "/" }) else { return false }
        // Hosts register below the page about registration.
        return !path.hasPrefix("/registration/v1")
    }
}
