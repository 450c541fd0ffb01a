import CorbelAPI
import Effects
import PKI
import Reports

/// The credentials of a user: a bearer token, a client certificate, or both.
struct Credentials: Hashable {
    var token: String?
    /// The client certificate and its key, PEM; empty for none.
    var certificate: [UInt8]
    var privateKey: [UInt8]
    /// When the credentials must be renewed; `nil` if never.
    var expiry: Timestamp?

    /// Returns an identity with these credentials.
    ///
    /// - Parameter anonymous: The identity without credentials.
    func identity(from anonymous: ClientIdentity) -> ClientIdentity {
        var identity = anonymous
        (identity.certificate, identity.privateKey) = (certificate, privateKey)
        return identity
    }

    /// Reads the client certificate, which may be followed by those of intermediate CAs; returns `nil` if there
    /// is none.
    func certificateInfo() throws -> CertificateInfo? {
        guard !certificate.isEmpty else { return nil }
        let text = String(repairing: certificate)
        let end = text.firstRange(of: "-----END CERTIFICATE-----")?.upperBound ?? text.endIndex
        do {
            return try CertificateInfo(pem: PEM(text: String(text[..<end])))
        } catch {
            throw UserFacingError("the user's client certificate cannot be read: \(error.message)")
        }
    }
}
