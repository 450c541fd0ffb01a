/// The console's first page.
enum FleetRoutes {
    static let all: [Route] = [.page("/") { try await FleetPage($0) }]
}
