public import CorbelAPI
public import Distributions
public import Effects
import HostStateMachine
import PKI

/// Reads when the host's Kubernetes certificates expire. Unreadable ones are skipped: if a component cannot run
/// without its certificate, the host's health shows it.
public struct CertificateReader: Sendable {
    private static let limit = 256 << 10
    private static let begin = "-----BEGIN CERTIFICATE-----"

    let files: any FileStore

    public init(files: any FileStore) {
        self.files = files
    }

    /// Returns the certificate that expires first; `nil` if there is none.
    public func first(of certificates: [NodeCertificate]) async -> HostCertificates? {
        var first: HostCertificates?
        for certificate in certificates {
            guard let end = await expiry(ofFirstIn: certificate.paths), first.map({ end < $0.expires }) ?? true else {
                continue
            }
            first = HostCertificates(expires: end, name: certificate.name)
        }
        return first
    }

    /// Returns the expiry of the certificate in the first of these files that contains one.
    public func expiry(ofFirstIn paths: [String]) async -> Timestamp? {
        await info(ofFirstIn: paths)?.validity.notAfter
    }

    /// Returns whether the first CA in the file `ca` has issued the certificate in the first of these files.
    public func isIssued(firstIn paths: [String], by ca: String) async -> Bool {
        guard let issuer = await info(ofFirstIn: [ca]) else { return false }
        return await info(ofFirstIn: paths)?.isSigned(by: issuer) ?? false
    }

    /// Returns whether any of the certificates becomes valid only after a time.
    public func startsAny(of certificates: [NodeCertificate], after time: Timestamp) async -> Bool {
        for certificate in certificates {
            if let info = await info(ofFirstIn: certificate.paths), info.validity.notBefore > time { return true }
        }
        return false
    }

    /// Returns whether a certificate or its key exists, but cannot be read, as after a power cut.
    public func isDamaged(_ certificate: NodeCertificate) async throws -> Bool {
        guard let path = certificate.paths.first, try await files.exists(path) else { return false }
        guard await info(ofFirstIn: [path]) != nil else { return true }
        guard let key = certificate.keyPath, try await files.exists(key) else { return false }
        return !String(repairing: (try? await files.read(key, limit: Self.limit)) ?? []).contains("-----END ")
    }

    private func info(ofFirstIn paths: [String]) async -> CertificateInfo? {
        for path in paths {
            guard let bytes = try? await files.read(path, limit: Self.limit),
                let pem = Self.certificate(in: String(repairing: bytes)),
                let info = try? CertificateInfo(pem: pem)
            else { continue }
            return info
        }
        return nil
    }

    /// Returns the first certificate of a PEM file, which may contain others and a key, or the client certificate
    /// embedded in a kubeconfig. A kubeconfig may be JSON or YAML: in both, the name of the field precedes the base64
    /// text.
    static func certificate(in text: String) -> PEM? {
        if let first = PEM(text: text).blocks.first(where: { $0.text.hasPrefix(begin) }) { return first }
        guard let field = text.firstRange(of: "client-certificate-data") else { return nil }
        let isNoise: (Character) -> Bool = { $0 == "\"" || $0 == ":" || $0.isWhitespace }
        let value = text[field.upperBound...].drop(while: isNoise).prefix {
            $0.isASCII && ($0.isLetter || $0.isNumber || "+/=".contains($0))
        }
        return Base64.decode(String(value)).map { PEM(bytes: $0) }
    }
}
