import WebUI

/// A path of the console, and what answers requests for it.
///
///     enum HostRoutes {
///         static let all: [Route] = [
///             .page("/hosts/:project/:name") { context in
///                 HostPage(host: try await context.read(EdgeHost.self), now: context.now)
///             },
///             .form("/hosts/:project/:name/labels", page: labelsPage, submit: saveLabels),
///             .action("/hosts/:project/:name/restart", restart),
///         ]
///     }
///
/// A segment such as `:name` matches any one segment, which ``PageContext/parameter(_:)`` returns. Of several patterns
/// that match, the one with the earliest literal segment wins. A page and an action may have the same pattern.
///
/// Before a route runs, ``ConsoleHandler`` has refused cross-origin posts and sent anonymous users to the sign-in page.
/// An error that a route throws becomes an error page; throw `StatusError` or `UserFacingError`.
struct Route: Sendable {
    typealias Responder = @Sendable (PageContext) async throws -> Outcome
    typealias PageSource = @Sendable (PageContext) async throws -> any Page

    let segments: [String]
    private(set) var read: Responder?
    private(set) var write: Responder?
    private(set) var needsUser = true

    private init(_ pattern: String, read: Responder? = nil, write: Responder? = nil) {
        segments = pattern.split(separator: "/").map(String.init)
        self.read = read
        self.write = write
    }

    /// Answers GET with a page.
    static func page(_ pattern: String, _ page: @escaping PageSource) -> Route {
        Route(pattern, read: { .page(try await page($0)) })
    }

    /// Answers GET with a download, a redirect or a page. It must change nothing: other sites can link to it.
    static func get(_ pattern: String, _ respond: @escaping Responder) -> Route { Route(pattern, read: respond) }

    /// Answers POST: a button (``HTML/button(_:post:fields:style:icon:)``), or an upload (``PageContext/upload``).
    static func action(_ pattern: String, _ respond: @escaping Responder) -> Route { Route(pattern, write: respond) }

    /// Answers GET with a page that has a form, and POST with what the form asks for.
    ///
    /// `submit` only builds a ``Submission``, which is then applied or, for "Show YAML", displayed. If `submit` or a
    /// write fails, `page` is called again, and ``PageContext/form`` has the problems and all that was typed.
    /// ``FormState`` has an example.
    static func form(
        _ pattern: String, page: @escaping PageSource,
        submit: @escaping @Sendable (PageContext) async throws -> Submission
    ) -> Route {
        let processor = FormProcessor(page: page, submit: submit)
        return Route(pattern, read: { .page(try await page($0)) }, write: { try await processor.respond($0) })
    }

    /// The same route for anonymous users too, such as `Route.page("/session", signIn).withoutUser`.
    var withoutUser: Route {
        var route = self
        route.needsUser = false
        return route
    }

    /// Returns the values of the pattern's parameters; `nil` if the path does not match.
    func parameters(in path: [String]) -> [String: String]? {
        guard path.count == segments.count else { return nil }
        var parameters: [String: String] = [:]
        for (segment, value) in zip(segments, path) {
            if segment.hasPrefix(":") {
                parameters[String(segment.dropFirst())] = value
            } else if segment != value {
                return nil
            }
        }
        return parameters
    }

    /// Returns whether this route wins if both match.
    func precedes(_ other: Route) -> Bool { wildcards.lexicographicallyPrecedes(other.wildcards) }

    private var wildcards: [Int] { segments.map { $0.hasPrefix(":") ? 1 : 0 } }
}
