import APIServer
import Administration
import Audit
import Components
import CorbelAPI
import Effects
import HubStorage
import Logging
import PKI
import Registry
import ResourceClient
import ResourceStore

/// The hub's side of `AdministrationClient`.
struct AdministrationHandler: RequestHandler {
    private static let verbs = ["GET": "get", "POST": "create", "PUT": "update", "DELETE": "delete"]

    let inspector: HubInspector
    let certificates: CertificateService
    let backups: BackupService
    let keys: KeyRotationService
    let auditLog: AuditSearch
    let authorizer: any Authorizer

    init(
        _ configuration: HubConfiguration, directory: DataDirectory, health: HealthHandler, registry: Registry,
        store: any ResourceStore, keys: ServingKeys, client: any ResourceClient, authorizer: any Authorizer,
        runtime: ComponentRuntime, logger: Logger
    ) {
        inspector = HubInspector(
            configuration: configuration, directory: directory, health: health, registry: registry, client: client,
            runtime: runtime, startTime: directory.time.now)
        certificates = CertificateService(client: client, directory: directory, logger: logger)
        backups = BackupService(configuration.storage, directory: directory, store: store, logger: logger)
        auditLog = AuditSearch(AuditDirectory(path: directory.auditPath), files: directory.files)
        self.authorizer = authorizer
        self.keys = KeyRotationService(
            keys: keys, store: store, client: client, directory: directory, isLocal: configuration.ownHost != nil)
    }

    /// Follows the custom certificate and performs backup jobs, until it is cancelled.
    func run() async throws { try await runTogether([certificates.run, backups.run, keys.watch]) }

    func handle(_ request: APIRequest) async -> APIResponse {
        do {
            return .document(.init(body: try await perform(request).encoded))
        } catch {
            return .failure(error as? StatusError ?? StatusError(.internalError, "unexpected error: \(error)"))
        }
    }

    private func perform(_ request: APIRequest) async throws -> JSONValue {
        guard !request.isCrossOrigin else {
            throw StatusError(.forbidden, "pages of other sites may not administer the hub")
        }
        let part = String(request.path.dropFirst(AdministrationClient.pathPrefix.count))
        if part == "audit", request.method == "GET" { return try await search(request).json }
        let verb = Self.verbs[request.method] ?? request.method.lowercased()
        let resource = AdministrationClient.resource
        try await require(RequestAttributes(user: request.user, verb: verb, resource: resource, subresource: part))
        switch (verb, part) {
        case ("get", "status"): return try await status().json
        case ("get", "storage"): return try await inspector.storage().json
        case ("get", "keys"): return try await keys.status().json
        case ("create", "keys"): return try await keys.start().json
        case ("update", "keys"):
            let body = (try? JSONValue(parsing: request.body)) ?? [:]
            let abandoned = body["abandon"]?.stringList ?? []
            return try await keys.finish(abandoning: abandoned, requiresBackup: body["requireBackup"] != false).json
        case ("get", "certificate"), ("get", "backups"): break
        case ("update", "certificate"): try await certificates.set(try certificate(in: request))
        case ("delete", "certificate"): try await certificates.reset()
        case ("create", "backups"): try await backups.start(verifying: request.parameter("verify"))
        case ("update", "backups"): try await backups.setPolicy(try HubBackupPolicy(validating: request.body))
        // With `get`, a role that may only read everything would get the key.
        case ("create", "recoverykey"): return ["key": .string(try await backups.handOverRecoveryKey())]
        default: throw StatusError(.notFound, "there is no operation \(request.method) \(request.path)")
        }
        if part == "backups" { return try await backups.status().json }
        return try await certificates.certificates().json
    }

    private func status() async throws -> HubStatus {
        var status = try await inspector.status()
        guard status.isReady else { return status }
        let now = inspector.directory.time.now
        for (name, ca) in [("CA", keys.keys.ca), ("host CA", keys.keys.hostCA)]
        where ca.info.validity.notAfter <= now + .seconds(365 * 86_400) {
            let remedy = name == "CA" ? "run `corbel hub rotate-keys`" : "move the clusters to a new hub"
            status.warnings[name] = "expires at \(ca.info.validity.notAfter.rfc3339): \(remedy)"
        }
        if keys.keys.nextCA != nil {
            status.warnings["keys"] =
                "a rotation is not finished; if this hub was restored after it had finished, no host trusts it until "
                + "you run `corbel hub rotate-keys --finish` again"
        }
        status.warnings["backups"] = try await backups.status().warning(at: now)
        return status
    }

    private func certificate(in request: APIRequest) throws -> CustomCertificate {
        guard let body = try? JSONValue(parsing: request.body), let chain = body["chain"]?.stringValue,
            let key = body["key"]?.stringValue
        else { throw StatusError(.badRequest, "the body is not a JSON object with the strings chain and key") }
        return try CustomCertificate(chain: PEM(text: chain), key: PEM(text: key))
    }

    /// Searches the tenant in the query. Without one, searches the whole log if the user may, or else the user's
    /// tenant.
    private func search(_ request: APIRequest) async throws -> AuditResults {
        var query = try AuditQuery(parameter: request.parameter)
        var attributes = RequestAttributes(user: request.user, verb: "list", resource: .auditRecords)
        if query.tenant == nil, await isAllowed(attributes) { return try await auditLog.page(query) }
        let tenant = query.tenant ?? TenantName(ofUser: request.user.name)
        attributes.namespace = tenant.systemNamespace
        try await require(attributes)
        query.tenant = tenant
        if tenant != .default {
            // Earlier records belong to a deleted tenant of the same name.
            let created = try await inspector.client.get(Tenant.key(name: tenant.rawValue)).creationTimestamp
            query.since = [query.since, created].compactMap(\.self).max()
        }
        return try await auditLog.page(query)
    }

    private func require(_ attributes: RequestAttributes) async throws {
        guard await isAllowed(attributes) else { throw attributes.forbiddenError }
    }

    /// A confined decision does not count, because it relies on a filter of the objects in the response.
    private func isAllowed(_ attributes: RequestAttributes) async -> Bool {
        if case .allowed = await authorizer.decide(attributes) { true } else { false }
    }
}
