import CorbelAPI
import Digests
import Effects
import KubeClient
import Operations
import PKI

/// The kubeconfig that a site has last issued to a user, in a file that only that user can read.
///
/// It saves time and nothing else, so a cache that cannot be read or written counts as empty.
struct SiteCredentialCache {
    private let directory: String?
    private let name: String
    private let user: String
    private let context: CommandContext

    init(for cluster: EdgeCluster, user: String, role: CertificateSigningRequest.SiteRole, _ context: CommandContext) {
        directory = context.cacheDirectory.map { "\($0)/sites" }
        // A certificate is of no use once the site has another CA.
        let parts = [cluster.uid, cluster.site?.caBundle ?? "", user, role.rawValue]
        name = SHA256Digest.hexadecimal(of: JSONValue(parts).encoded).prefix(32) + ".json"
        self.user = user
        self.context = context
    }

    /// Returns the kubeconfig if it is valid for at least half of `validity`, and for no more than that.
    func kubeconfig(validFor validity: Duration) async -> IssuedKubeconfig? {
        guard let directory, let bytes = try? await context.files.read("\(directory)/\(name)", limit: 1 << 20),
            let file = try? Kubeconfig(json: JSONValue(parsing: bytes)),
            let expires = try? CertificateInfo(pem: PEM(bytes: file.certificate)).validity.notAfter,
            (validity / 2...validity).contains(expires - context.time.now)
        else { return nil }
        return IssuedKubeconfig(file: file, user: user, expires: expires)
    }

    func store(_ issued: IssuedKubeconfig) async {
        guard let directory else { return }
        try? await context.files.makeDirectory(directory, mode: 0o700)
        // No certificate lasts longer than a day.
        for entry in (try? await context.files.list(directory)) ?? []
        where entry.modified.map({ context.time.now - $0 > .seconds(86_400) }) == true {
            try? await context.files.remove("\(directory)/\(entry.name)")
        }
        try? await context.files.writeDurably("\(directory)/\(name)", issued.file.json.encoded, mode: 0o600)
    }
}
