import Accounts
import CorbelAPI
import Digests
import Effects

/// The token of an API key or a session: `corbel_KIND_TENANT_NAME_SECRET`. Secret scanners can match its start.
struct BearerToken: Sendable {
    private static let words: [CredentialID.Kind: String] = [.apiKey: "key", .session: "session"]

    let id: CredentialID
    let tenant: TenantName
    /// 256 random bits, so a fast hash protects it as well as a slow one.
    private let secret: String

    init(_ kind: CredentialID.Kind, of tenant: TenantName, random: any RandomSource) {
        id = CredentialID(kind, name: random.bytes(6).hexadecimal)
        self.tenant = tenant
        secret = random.bytes(32).hexadecimal
    }

    /// Parses a token; `nil` if the text has another format.
    init?(_ text: String) {
        guard text.hasPrefix("corbel_") else { return nil }
        let parts = text.split(separator: "_", maxSplits: 4).map(String.init)
        guard parts.count == 5, let kind = Self.words.first(where: { $0.value == parts[1] })?.key
        else { return nil }
        id = CredentialID(kind, name: parts[3])
        tenant = TenantName(parts[2])
        secret = parts[4]
    }

    var text: String { ["corbel", Self.words[id.kind] ?? "", tenant.rawValue, id.name, secret].joined(separator: "_") }

    /// What is stored of the secret.
    var digest: String { SHA256Digest.prefixed(of: Array(secret.utf8)) }
}
