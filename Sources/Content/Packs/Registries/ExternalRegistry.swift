import ContentStore
import CorbelAPI
import Effects
import OCI
import RegistryClient
import Workers

/// Reads the Helm repository or the OCI registry that a PackRegistry describes.
struct ExternalRegistry: Sendable {
    private static let redirectLimit = 10

    /// The URL without a trailing slash.
    private let url: String
    private let names: [String]
    private let credentials: RegistryCredentials?
    private let http: any HTTPClient
    private let workers: Workers

    init(_ registry: PackRegistry, credentials: RegistryCredentials?, http: any HTTPClient, workers: Workers) {
        url = registry.url.hasSuffix("/") ? String(registry.url.dropLast()) : registry.url
        names = registry.repositories
        self.credentials = credentials
        self.http = http
        self.workers = workers
    }

    private var isOCI: Bool { url.hasPrefix("oci://") }

    func catalog() async throws -> PackCatalog {
        guard isOCI else { return try await index(of: names) }
        if names.isEmpty { try await requireRegistry() }
        var entries: [PackCatalog.Entry] = []
        for name in names {
            let (client, repository) = try self.repository(at: "\(url)/\(name)")
            let tags = try await client.tags(in: repository)
            guard !tags.isEmpty else { throw StatusError(.notFound, "spec.repositories: \(url) has no \(name)") }
            // Signatures and attestations have such tags.
            entries += tags.filter { !$0.hasPrefix("sha256-") }
                .map { PackCatalog.Entry(name: name, version: $0.replacing("_", with: "+")) }
            try PackCatalog.check(count: entries.count)
        }
        return PackCatalog(entries)
    }

    /// - Parameter known: An earlier catalogue, which saves reading the index if it has the version.
    func draft(of reference: PackReference, known: PackCatalog?) async throws -> PackDraft {
        if isOCI { return try await pull(reference.version, at: "\(url)/\(reference.name)") }
        if let entry = known?.entry(for: reference) { return try await download(entry) }
        let current = try await index(of: [reference.name])
        if let entry = current.entry(for: reference) { return try await download(entry) }
        let newest = current.entries.prefix(5).map(\.version).joined(separator: ", ")
        throw StatusError(
            .notFound,
            "\(url) has no chart \(reference.name)"
                + (newest.isEmpty ? "" : " of version \"\(reference.version)\"; the newest are \(newest)"))
    }

    // MARK: - OCI

    /// A challenge counts as success, because a registry grants access only to named repositories.
    private func requireRegistry() async throws {
        let server = RegistryClient.url(ofRegistry: ServerURL(url)?.authority ?? "")
        let status = try await http.send(HTTPRequest("GET", "\(server)/v2/"), limit: 1 << 20).status
        guard status >= 400, status != 401 else { return }
        throw StatusError(.invalid, "\(server) responded with \(status); check spec.url of the PackRegistry")
    }

    private func pull(_ version: String, at address: String) async throws -> PackDraft {
        let (client, repository) = try self.repository(at: address)
        return try await PackDraft.pull(version, of: repository, from: client, workers: workers)
    }

    private func repository(at address: String) throws -> (RegistryClient, Repository) {
        guard let parsed = ServerURL(address), let repository = Repository(String(parsed.target.dropFirst())) else {
            throw StatusError(.invalid, "\(address) is not the name of a repository in an OCI registry")
        }
        let client = RegistryClient(
            url: RegistryClient.url(ofRegistry: parsed.authority), http: http, credentials: credentials(for: address))
        return (client, repository)
    }

    private func credentials(for address: String) -> RegistryCredentials? {
        ServerURL(address)?.authority == ServerURL(url)?.authority ? credentials : nil
    }

    // MARK: - Helm repositories

    private func index(of names: [String]) async throws -> PackCatalog {
        let bytes = try await get("\(url)/index.yaml", limit: PackCatalog.sizeLimit)
        let input = WorkerMessage(["url": .string(url), "names": JSONValue(names)], blobs: [bytes])
        return PackCatalog(json: try await workers.run(PackCatalog.indexing, input).json)
    }

    private func download(_ entry: PackCatalog.Entry) async throws -> PackDraft {
        let address = try Self.resolve(entry.url ?? "", against: "\(url)/")
        if address.hasPrefix("oci://") {
            return try await pull(entry.version, at: address.replacing(#/:[^/]*$/#, with: ""))
        }
        let bytes = try await get(address, limit: Chart.sizeLimit)
        if let listed = entry.digest, listed.count == 64, listed != Digest(of: bytes).hexadecimal {
            throw StatusError(.invalid, "\(entry.name) \(entry.version) differs from its digest in the index of \(url)")
        }
        return try await PackDraft(archive: bytes, isChart: true, workers: workers)
    }

    /// Follows redirects. Errors name no path, because the URL of a redirect may be a credential.
    private func get(_ first: String, limit: Int) async throws -> [UInt8] {
        var address = first
        for _ in 0...Self.redirectLimit {
            let server = ServerURL(address)?.authority ?? url
            let headers = credentials(for: address).map { [HTTPRequest.Header("Authorization", $0.basicAuthorization)] }
            let response: HTTPResponse
            do {
                response = try await http.send(HTTPRequest("GET", address, headers: headers ?? []), limit: limit)
            } catch var error as StatusError {
                error.message = error.message.replacing(address, with: server)
                throw error
            }
            if response.status == 200 { return response.body }
            guard (300..<400).contains(response.status), let location = response.header("Location") else {
                var error = StatusError(json: ["code": JSONValue(response.status)])
                let field = [401, 403].contains(response.status) ? "spec.secretName" : "spec.url"
                error.message = "\(server) responded with \(response.status); check \(field) of the PackRegistry"
                throw error
            }
            address = try Self.resolve(location, against: address)
        }
        throw StatusError(.invalid, "\(url) redirects more than \(Self.redirectLimit) times")
    }

    private static func resolve(_ reference: String, against base: String) throws -> String {
        guard let resolved = ServerURL(base)?.resolving(reference) else {
            throw StatusError(.invalid, "the registry refers to a URL that is not valid, or that has a user name")
        }
        return resolved.text
    }
}
