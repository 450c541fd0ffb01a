import Crypto
public import Effects

/// The secret of one sign-in at an OpenID Connect provider.
///
/// Only the browser keeps it, and URLs contain nothing but digests of it. So nobody else can complete the sign-in, and
/// no link can make the browser complete someone else's.
public struct SignInSecret: Sendable {
    private static let length = 32

    /// The `code_verifier`, which the provider receives with the code (RFC 7636, section 4.1).
    public let verifier: String

    public init(random: any RandomSource) { verifier = Base64URL.encode(random.bytes(Self.length)) }

    /// Reads what a browser has kept. Returns `nil` if that is not the ``verifier`` of a secret.
    public init?(verifier: String) {
        guard Base64URL.decode(verifier[...])?.count == Self.length else { return nil }
        self.verifier = verifier
    }

    /// The `code_challenge` with the method `S256` (RFC 7636, section 4.2).
    public var challenge: String { Self.digest(verifier) }

    /// The `state`, which the provider returns with the browser (RFC 6749, section 10.12).
    public var state: String { Self.digest("state " + verifier) }

    /// The `nonce`, which the provider repeats in the ID token (OpenID Connect Core 1.0, section 15.5.2).
    public var nonce: String { Self.digest("nonce " + verifier) }

    private static func digest(_ text: String) -> String {
        Base64URL.encode(Array(SHA256.hash(data: Array(text.utf8))))
    }
}
