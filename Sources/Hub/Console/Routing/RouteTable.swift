/// Finds the route for a path.
struct RouteTable: Sendable {
    struct Match {
        let respond: Route.Responder
        let parameters: [String: String]
        let needsUser: Bool
    }

    /// The routes of all sections. A new first segment also has to be added to `APIRequest.isForConsole`.
    static let all: [Route] = [
        FleetRoutes.all, ClusterRoutes.all, UpdateRoutes.all, HostRoutes.all, ProfileRoutes.all, PackRoutes.all,
        SignInRoutes.all, SettingsRoutes.all, AuditRoutes.all, SystemRoutes.all, AlertPages.routes, [Theme.route],
        RolloutPages.routes, WorkloadRoutes.all, HistoryPages.routes, InventoryPage.routes, PatchesPage.routes,
        [StaticSite.documentationRoute, .get("/login") { _ in .redirect(ConsolePath.root) }],
    ].flatMap(\.self)

    private let routes: [Route]

    init(_ routes: [Route]) { self.routes = routes.sorted { $0.precedes($1) } }

    /// Returns `nil` if no route takes the path with this method. None takes a path with an empty segment.
    func match(_ path: String, isRead: Bool) -> Match? {
        guard path.hasPrefix("/"), !path.contains("//") else { return nil }
        let segments = path.split(separator: "/").map(String.init)
        for route in routes {
            guard let respond = isRead ? route.read : route.write, let parameters = route.parameters(in: segments)
            else { continue }
            return Match(respond: respond, parameters: parameters, needsUser: route.needsUser)
        }
        return nil
    }

    /// Returns the nearest page at or above a path, to which the user can go back.
    ///
    /// - Parameter isFailed: Whether the page at the path itself has just failed.
    func page(near path: String, isFailed: Bool) -> String {
        var segments = path.split(separator: "/").map(String.init).prefix(16).dropLast(isFailed ? 1 : 0)
        while !segments.isEmpty, match("/" + segments.joined(separator: "/"), isRead: true) == nil {
            segments.removeLast()
        }
        return ConsolePath.of(segments)
    }
}
