/// An identity provider at whose own page users of the console can sign in.
public protocol SignInProvider: Sendable {
    /// The name of the provider, as its users know it.
    var name: String { get }

    /// Begins a sign-in.
    ///
    /// - Returns: The address of the provider's page, and a secret that only the browser keeps until it returns.
    func begin() async throws -> (address: String, secret: String)

    /// Completes a sign-in, and returns the user's token.
    ///
    /// - Parameters:
    ///   - query: The query parameters with which the provider has returned the browser.
    ///   - secret: The secret that the browser has kept; empty if it has none.
    func complete(_ query: [(name: String, value: String)], secret: String) async throws -> String
}
