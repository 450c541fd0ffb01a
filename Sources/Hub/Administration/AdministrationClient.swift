public import Audit
public import CorbelAPI
public import Effects

/// A client of the hub's endpoints for administrators. Its methods throw the hub's `StatusError`s.
///
///     GET              /admin/v1/audit?QUERY           AuditResults
///     GET              /admin/v1/status                HubStatus
///     GET              /admin/v1/storage               StorageUsage
///     GET, PUT, DELETE /admin/v1/certificate           ServingCertificates; PUT takes {"chain", "key"}
///     GET, POST        /admin/v1/backups[?verify=NAME] BackupStatus; POST starts a job
///     PUT              /admin/v1/backups               BackupStatus; takes a HubBackupPolicy
///     GET, POST, PUT   /admin/v1/keys                  KeyRotationStatus; POST starts a rotation, PUT finishes it
///     POST             /admin/v1/recoverykey           {"key"}
public struct AdministrationClient: Sendable {
    public static let pathPrefix = "/admin/v1/"
    /// Where a POST request submits the signed part of a bundle. Its parameter is `project`.
    public static let bundlePath = "/v2/_corbel/bundles"
    /// The cluster-scoped resource by which roles grant all but the search, with the last segment as the subresource.
    public static let resource = GroupResource(APIGroup.corbel, "hubs")

    private let server: String
    private let http: any HTTPClient

    /// - Parameter server: The hub's URL, such as `https://hub:7443`.
    public init(server: String, http: any HTTPClient) {
        self.server = server
        self.http = http
    }

    /// Returns a page of the audit log's records.
    public func search(_ query: AuditQuery) async throws -> AuditResults {
        AuditResults(json: try await send("GET", "audit?" + FormEncoding.encode(query.parameters)))
    }

    public func status() async throws -> HubStatus { HubStatus(json: try await send("GET", "status")) }

    public func storage() async throws -> StorageUsage { StorageUsage(json: try await send("GET", "storage")) }

    /// Removes the images and blobs that nothing uses, and returns the blobs.
    ///
    /// - Parameters:
    ///   - project: `nil` for all projects.
    ///   - imageRetention: How long an image is kept after its last use; `nil` for the hub's setting.
    public func collectGarbage(
        in project: String?, gracePeriod: Duration = Garbage.gracePeriod, imageRetention: Duration? = nil,
        isDryRun: Bool
    ) async throws -> Garbage {
        let query = FormEncoding.encode([
            ("project", project ?? ""), ("dryRun", isDryRun ? "All" : ""),
            ("gracePeriodSeconds", "\(gracePeriod.components.seconds)"),
            ("imageRetentionSeconds", imageRetention.map { "\($0.components.seconds)" } ?? ""),
        ])
        let request = HTTPRequest("POST", "\(server)\(Garbage.path)?\(query)", timeout: .seconds(3600))
        return Garbage(json: try await send(request))
    }

    /// Returns the content that clusters and packs need, and that the registry lacks.
    ///
    /// - Parameter project: `nil` for all projects.
    public func lostContent(in project: String?) async throws -> [LostContent] {
        let query = FormEncoding.encode([("project", project ?? "")])
        let json = try await send(HTTPRequest("GET", "\(server)\(LostContent.path)?\(query)", timeout: .seconds(600)))
        return (json["items"]?.arrayValue ?? []).map { LostContent(json: $0) }
    }

    /// Has the hub verify the signature of a bundle, after which the project accepts the bundle's content.
    ///
    /// - Throws: `forbidden` if no key that the project trusts has signed it.
    public func verifyBundle(_ signedPart: JSONValue, for project: String) async throws {
        let url = "\(server)\(Self.bundlePath)?\(FormEncoding.encode([("project", project)]))"
        let headers = [HTTPRequest.Header("Content-Type", "application/json")]
        _ = try await send(HTTPRequest("POST", url, headers: headers, body: signedPart.encoded, timeout: .seconds(600)))
    }

    public func certificates() async throws -> ServingCertificates {
        ServingCertificates(json: try await send("GET", "certificate"))
    }

    /// Makes the hub present a certificate for the names that its own does not have.
    ///
    /// - Parameters:
    ///   - chain: The certificate and then its intermediate CAs, as PEM.
    ///   - key: Its unencrypted private key, as PEM.
    /// - Throws: `invalid`, with a cause for the field `chain` or `key`.
    public func setCertificate(chain: String, key: String) async throws -> ServingCertificates {
        let body: JSONValue = ["chain": .string(chain), "key": .string(key)]
        return ServingCertificates(json: try await send("PUT", "certificate", body.encoded))
    }

    /// Makes the hub present only its own certificate.
    public func resetCertificate() async throws -> ServingCertificates {
        ServingCertificates(json: try await send("DELETE", "certificate"))
    }

    public func keys() async throws -> KeyRotationStatus { KeyRotationStatus(json: try await send("GET", "keys")) }

    /// Makes the hub announce a new CA to its hosts, unless it does so already. The hub then starts again.
    public func startKeyRotation() async throws -> KeyRotationStatus {
        KeyRotationStatus(json: try await send("POST", "keys"))
    }

    /// Makes the hub use its new keys. The hub then starts again.
    ///
    /// - Parameter abandoned: The entries of `awaited` not to wait for.
    /// - Throws: `conflict` if others are awaited, or if `requiresBackup` and no backup has the new keys.
    public func finishKeyRotation(
        abandoning abandoned: [String], requiresBackup: Bool
    ) async throws -> KeyRotationStatus {
        let body: JSONValue = ["abandon": JSONValue(abandoned), "requireBackup": .bool(requiresBackup)]
        return KeyRotationStatus(json: try await send("PUT", "keys", body.encoded))
    }

    public func backups() async throws -> BackupStatus { BackupStatus(json: try await send("GET", "backups")) }

    /// Starts to create a backup, or to verify the one with this name. ``backups()`` reports the progress.
    ///
    /// - Throws: `conflict` while another job runs, or if the hub cannot make backups.
    public func startBackupJob(verifying name: String? = nil) async throws -> BackupStatus {
        BackupStatus(json: try await send("POST", "backups?" + FormEncoding.encode([("verify", name ?? "")])))
    }

    /// Replaces the policy, once the hub has written to its destination.
    public func setBackupPolicy(_ policy: HubBackupPolicy) async throws -> BackupStatus {
        BackupStatus(json: try await send("PUT", "backups", policy.json.encoded))
    }

    /// Returns the file with the key that opens the hub's backups. The hub records that the key has been saved.
    public func downloadRecoveryKey() async throws -> String {
        try await send("POST", "recoverykey")["key"]?.stringValue ?? ""
    }

    private func send(_ method: String, _ path: String, _ body: [UInt8] = []) async throws -> JSONValue {
        let headers = [HTTPRequest.Header("Content-Type", "application/json")]
        return try await send(HTTPRequest(method, server + Self.pathPrefix + path, headers: headers, body: body))
    }

    private func send(_ request: HTTPRequest) async throws -> JSONValue {
        let response = try await http.send(request, limit: 256 << 20)
        guard let json = try? JSONValue(parsing: response.body) else {
            let reason: StatusError.Reason = response.status == 404 ? .notFound : .internalError
            throw StatusError(reason, "the server responded with status \(response.status); is it a hub?")
        }
        // The registry reports rejected credentials in its own format.
        if let message = json["errors"]?.arrayValue?.first?["message"]?.stringValue {
            throw StatusError(.unauthorized, message)
        }
        guard response.status == 200 else { throw StatusError(json: json) }
        return json
    }
}
