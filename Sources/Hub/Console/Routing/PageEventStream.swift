import APIServer
import CorbelAPI
import Effects
import HTML
import WebUI

/// Sends a live page again whenever it has changed (HTML Standard, "Server-sent events").
///
/// | Event | Data | Meaning |
/// |---|---|---|
/// | `page` | the element `main` | the page has changed |
/// | `same` | | the page is still current |
/// | `stop` | a message, or nothing | there will be no further change |
struct PageEventStream: Sendable {
    /// The shortest time between two renderings, in which changes are gathered.
    static let pause = Duration.seconds(1)
    /// How often the page is rendered without a change, since the ages on it move on.
    static let refreshInterval = Duration.seconds(5)
    /// When the stream ends and the browser connects again, so that certificates and bearer tokens are checked too.
    static let lifetime = Duration.seconds(600)

    private static let sessionEnded = "Your session has ended. Reload the page to sign in again."

    let request: APIRequest
    let services: ConsoleServices
    let answer: @Sendable (APIRequest) async -> PageResponse

    func run(_ writer: any LineWriter) async throws {
        let (wakeups, wake) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        writer.whenDisconnected { wake.finish() }
        // The times of the events must not reveal the activity of other tenants.
        let changes = services.fleet.changes(of: TenantName(ofUser: request.user.name))
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { for await _ in changes { wake.yield() } }
            group.addTask {
                while true {
                    try await services.time.sleep(for: Self.refreshInterval)
                    wake.yield()
                }
            }
            wake.yield()
            try await send(to: writer, after: wakeups)
        }
    }

    private func send(to writer: any LineWriter, after wakeups: AsyncStream<Void>) async throws {
        let (time, end) = (services.time, services.time.uptime + Self.lifetime)
        let token = await sessionToken()
        var sent = HTML()
        for await _ in wakeups {
            let start = time.uptime
            guard start < end else { return }
            let (main, stop) = try await render(token)
            // An expensive page is rendered less often, but often enough to show that the connection is alive.
            let pause = min(max(Self.pause, (time.uptime - start) * 9), Self.refreshInterval)
            if let main {
                try await writer.write([main == sent ? Self.event("same", "") : Self.event("page", main.markup)])
                sent = main
            }
            if let stop { return try await writer.write([Self.event("stop", stop)]) }
            try await time.sleep(for: pause)
        }
    }

    /// Returns the token that the request was authenticated with, if it came from the session cookie.
    private func sessionToken() async -> String? {
        guard let token = SessionCookie.token(in: request.cookies) else { return nil }
        return await (try? services.userOfToken(token))?.name == request.user.name ? token : nil
    }

    /// Checks the session and renders the page, with the user's current groups.
    ///
    /// - Returns: The page if there is one, and a message if the stream ends. Neither after a transient failure.
    private func render(_ token: String?) async throws -> (main: HTML?, stop: String?) {
        var request = request
        do {
            if let token { request.user = try await services.userOfToken(token) }
        } catch let error as StatusError where error.reason == .unauthorized {
            request.user = .anonymous
        }
        guard !request.user.isAnonymous else { return (nil, Self.sessionEnded) }
        let response = await answer(request)
        switch response.outcome.body {
        case .page(let page, 200):
            return (PageLayout(page: page, navigation: response.navigation).main, page.isLive ? nil : "")
        case .page(_, 404): return (nil, "What this page shows no longer exists.")
        case .page(_, let status) where status == 429 || status >= 500: return (nil, nil)
        default: return (nil, "This page is out of date. Reload it to see the current version.")
        }
    }

    /// The data is a JSON string, which has no line breaks that could end the event.
    private static func event(_ name: String, _ data: String) -> [UInt8] {
        Array("event: \(name)\ndata: ".utf8) + JSONValue.string(data).encoded + Array("\n\n".utf8)
    }
}
