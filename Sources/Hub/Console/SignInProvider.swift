/// An identity provider with which the console's users can sign in.
public protocol SignInProvider: Sendable {
    /// The name of the provider, as its users know it.
    var name: String { get }

    /// Starts a sign-in.
    ///
    /// - Returns: The URL of the provider's page, and a secret that the browser stores until the callback.
    func start() async throws -> (address: String, secret: String)

    /// Completes a sign-in, and returns the user's token.
    ///
    /// - Parameters:
    ///   - query: The query parameters of the callback.
    ///   - secret: The secret that the browser has stored; empty if it has none.
    func complete(_ query: [(name: String, value: String)], secret: String) async throws -> String
}
