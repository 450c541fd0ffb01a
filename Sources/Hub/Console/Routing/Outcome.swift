import APIServer
import WebUI

/// The result of a route.
struct Outcome: Sendable {
    enum Body: Sendable {
        case page(any Page, status: Int)
        case redirect(String, notice: String)
        case file(name: String, APIResponse.Content)
    }

    let body: Body
    /// The values of the response's `Set-Cookie` fields.
    private(set) var cookies: [String] = []

    static func page(_ page: any Page, status: Int = 200) -> Outcome { Outcome(body: .page(page, status: status)) }

    /// Sends the browser to another page, which shows `notice` once, such as "Host edge-1 is restarting."
    static func redirect(_ path: String, notice: String = "") -> Outcome {
        Outcome(body: .redirect(path, notice: notice))
    }

    /// Makes the browser save a file.
    static func download(_ bytes: [UInt8], name: String, contentType: String = "application/octet-stream") -> Outcome {
        download(name: name, contentType: contentType, length: Int64(bytes.count)) { Array(bytes.dropFirst(Int($0))) }
    }

    /// Makes the browser save a file that is read while it is sent.
    ///
    /// - Parameter read: Returns the next bytes; `offset` is the number of those returned before.
    static func download(
        name: String, contentType: String = "application/octet-stream", length: Int64,
        read: @escaping @Sendable (_ offset: Int64) async throws -> [UInt8]
    ) -> Outcome {
        Outcome(body: .file(name: name, APIResponse.Content(contentType: contentType, length: length, read: read)))
    }

    /// Adds a cookie, as in `.redirect("/").setting(cookie: SessionCookie.field(holding: token))`.
    func setting(cookie field: String) -> Outcome {
        var outcome = self
        outcome.cookies.append(field)
        return outcome
    }
}
