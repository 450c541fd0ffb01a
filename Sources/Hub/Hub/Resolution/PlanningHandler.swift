import APIMachinery
import APIServer
import CorbelAPI
import Digests
import EdgeClusterController
import Effects
import Forecasts
import KubeClient
import Operations
import Planning
import RegistryClient
import Reports
import ResourceClient
import Revisions

/// The hub's side of `PlanningClient`.
///
///     POST /plan/v1/namespaces/<namespace>/objects   an object, which is kept in memory for this user
///     POST /plan/v1/namespaces/<namespace>/plan      a `ChangeRequest` with {"objects": [digest]}, and its plan
///     POST /plan/v1/namespaces/<namespace>/query     a `PlanQuery`, and its result
///     POST /plan/v1/namespaces/<namespace>/resolve   {"cluster", "objects": [digest], "newestKubernetes",
///                                                     "predatesPodSecurity"}
///     POST /plan/v1/namespaces/<namespace>/check     {"cluster", "revision"}, and a `ContentCheck` in response
///     POST /plan/v1/namespaces/<namespace>/workloads {"name"} of a cluster, and its `SiteWorkloads` in response
///     POST /plan/v1/namespaces/<namespace>/packs     as `resolve`; responds with the {"packs"} that it imports
///     POST /plan/v1/namespaces/<namespace>/provider  as `resolve`; responds with the {"findings"} of the provider
///     POST /plan/v1/namespaces/<namespace>/hub       responds with the `HubDescription`, for a move
///
/// The response to `resolve` is a `PlanResolution`, or `{"missing": [digest]}` if objects have to be sent first. The
/// client sends everything that is resolved, so the hub reads no Secret on its behalf. For `plan` and `query`, the hub
/// is that client itself, with the permissions of the user, and responds with `{"error"}` if there is no plan.
struct PlanningHandler: RequestHandler {
    private static let objectLimit = 20_000
    private static let footprintLimit = 64 << 20
    private static let planTimeout = Duration.seconds(1800)

    let resolver: HubResolver
    let authorizer: any Authorizer
    let time: any TimeSource
    let describe: @Sendable (_ project: String) async throws -> HubDescription
    /// The objects that clients have sent, by user, namespace and digest.
    let objects = SharedCache<[String], Unstructured>(limit: 128 << 20)

    /// The objects, the registry and the other operations; `nil` in the handler that serves those to a plan.
    var api: (any RequestHandler)?
    /// The plans in progress, by project. Each has its project's objects and a cache of layers in memory.
    let plans = FairSemaphore(width: 6, clientWidth: 2, capacity: .max)

    func handle(_ request: APIRequest) async -> APIResponse {
        do {
            let path = request.path.dropFirst(PlanningClient.pathPrefix.count).split(separator: "/").map(String.init)
            guard path.count == 2 else { throw StatusError(.notFound, "there is no \(request.path)") }
            guard request.method == "POST" else { throw StatusError(.methodNotAllowed, "plans accept only POST") }
            // The response shows the content of packs. It also identifies secret values by fingerprints, with which a
            // user could test guesses against the revisions of the project.
            // A query that resolves a cluster comes back here for that.
            for definition in path[1] == "query" ? [] : [Pack.definition, ClusterProfile.definition, Secret.definition]
            {
                try await require("list", definition, of: request.user, in: path[0])
            }
            guard let body = try? JSONValue(parsing: request.body) else {
                throw StatusError(.badRequest, "the body is not a JSON document")
            }
            if path[1] == "plan", let api {
                let plan = try await withObjects(of: body, by: request.user, in: path[0]) { objects in
                    try await run(ChangeRequest(json: body, objects: objects).response, for: request, in: path[0], api)
                }
                return .document(.init(body: plan.encoded))
            }
            if path[1] == "query", let api {
                // Otherwise anybody could take the turns of a project.
                let query = try PlanQuery(json: body)
                try await require("list", query.subject, of: request.user, in: path[0])
                return .document(.init(body: try await run(query.response, for: request, in: path[0], api).encoded))
            }
            return .document(.init(body: try await perform(path[1], body, by: request.user, in: path[0]).encoded))
        } catch let error as StatusError {
            return .failure(error)
        } catch {
            return .failure(StatusError(.internalError, "unexpected error: \(error)"))
        }
    }

    private func perform(
        _ operation: String, _ body: JSONValue, by user: UserInfo, in namespace: String
    ) async throws -> JSONValue {
        switch operation {
        case "objects":
            let bytes = body.encoded
            let key = [user.name, namespace, SHA256Digest.prefixed(of: bytes)]
            objects.insert(Unstructured(json: body), bytes: body.footprint, for: key)
            return [:]
        case "resolve":
            return try await withRequest(body, by: user, in: namespace) { try await resolve($0, by: user).json }
        case "packs":
            return try await withRequest(body, by: user, in: namespace) { request in
                try await authorizeImports(of: request, by: user)
                return ["packs": .array(try await resolver.importedPacks(request).map(\.json))]
            }
        case "check": return try await check(body, by: user, in: namespace).json
        case "provider":
            return try await withRequest(body, by: user, in: namespace) { try await checkProvider($0, by: user).json }
        case "hub":
            try await authorizer.require(user, mayMoveIn: namespace)
            return try await describe(namespace).json
        case "workloads":
            let cluster = EdgeCluster.key(namespace: namespace, name: body["name"]?.stringValue ?? "")
            guard await mayUseSite(of: cluster, user) else {
                return SiteWorkloads(omittedBecause: "\(user.name) may not patch the EdgeCluster").json
            }
            return try await resolver.workloads(at: cluster).json
        default: throw StatusError(.notFound, "plans have no operation \(operation)")
        }
    }

    private typealias Planner =
        @Sendable (String, any ResourceClient, any PlanningService, ImageCatalog, Timestamp) async throws -> JSONValue

    /// Runs a planner as the user of `request`, when the project has its turn.
    private func run(
        _ planner: @escaping Planner, for request: APIRequest, in namespace: String, _ api: any RequestHandler
    ) async throws -> JSONValue {
        _ = await plans.enter(namespace)
        defer { plans.leave(namespace) }
        let work: @Sendable () async throws -> JSONValue = {
            try await InProcessHTTPClient.with(api, for: request, userAgent: request.userAgent) { http in
                let url = InProcessHTTPClient.baseURL
                let registry = RegistryClient(url: url, http: http, reachesOtherHosts: false)
                return try await planner(
                    namespace, KubeClient(server: url, httpClient: http, registry: .hub),
                    PlanningClient(server: url, http: http, registry: registry, time: time),
                    ImageCatalog(registry: registry), time.now)
            }
        }
        let deadline: @Sendable () async throws -> JSONValue = {
            try await time.sleep(for: Self.planTimeout)
            throw StatusError(.timeout, "the plan takes over \(Self.planTimeout.goNotation): name a cluster")
        }
        do {
            return try await firstResult(of: [work, deadline])
        } catch let failure as UserFacingError {
            return ["error": failure.json]
        } catch let error as StatusError where error.reason == .notFound {
            // That status would tell the client that this server makes no plans.
            return ["error": UserFacingError(error.message).json]
        }
    }

    private func check(_ body: JSONValue, by user: UserInfo, in namespace: String) async throws -> ContentCheck {
        let cluster = EdgeCluster(json: body["cluster"] ?? [:])
        let revision = ClusterRevision(json: body["revision"] ?? [:])
        guard cluster.namespace == namespace, revision.namespace == namespace else {
            throw StatusError(.badRequest, "the cluster and the revision must be in the namespace \(namespace)")
        }
        // The findings tell what the cluster runs, and a dry run also what else is at its site.
        try await require("get", ClusterRevision.definition, of: user, in: namespace)
        let usesSite = await mayUseSite(of: cluster.key, user)
        var result = try await resolver.checker.check(revision, of: cluster, usesSite: usesSite)
        if let finding = try await resolver.checker.quarantineFinding(revision, of: cluster) {
            result.findings.append(finding)
        }
        return result
    }

    /// Contacts a provider only as a cluster that the user could store would.
    private func checkProvider(_ request: PlanRequest, by user: UserInfo) async throws -> ContentCheck {
        var result = ContentCheck()
        guard await mayUseSite(of: request.cluster.key, user) else { return result }
        try EdgeCluster.definition.requireValid(Unstructured(request.cluster), old: nil)
        if ClusterValidation.problems(of: request.cluster).isEmpty {
            result.findings = try await resolver.checkProvider(request)
        }
        return result
    }

    /// Whether a user may learn what is at a cluster's site.
    private func mayUseSite(of cluster: ObjectKey, _ user: UserInfo) async -> Bool {
        await authorizer.allows(
            RequestAttributes(
                user: user, verb: "patch", resource: EdgeCluster.definition.groupResource, namespace: cluster.namespace,
                name: cluster.name))
    }

    /// Calls `respond` with the request in `body`, unless some of its objects are missing.
    private func withRequest(
        _ body: JSONValue, by user: UserInfo, in namespace: String, respond: (PlanRequest) async throws -> JSONValue
    ) async throws -> JSONValue {
        try await withObjects(of: body, by: user, in: namespace) { objects in
            let request = PlanRequest(
                cluster: EdgeCluster(json: body["cluster"] ?? [:]), objects: objects,
                newestKubernetes: body["newestKubernetes"]?.stringValue.flatMap { SemanticVersion($0) },
                predatesPodSecurity: body["predatesPodSecurity"] == true)
            guard request.cluster.namespace == namespace, objects.allSatisfy({ $0.namespace == namespace }) else {
                throw StatusError(.badRequest, "the cluster and all objects must be in the namespace \(namespace)")
            }
            return try await respond(request)
        }
    }

    /// Calls `respond` with the objects whose digests are in `body`, unless some are missing.
    private func withObjects(
        of body: JSONValue, by user: UserInfo, in namespace: String,
        respond: ([Unstructured]) async throws -> JSONValue
    ) async throws -> JSONValue {
        let digests = (body["objects"]?.arrayValue ?? []).compactMap(\.stringValue)
        guard digests.count <= Self.objectLimit else {
            throw StatusError(.badRequest, "objects: \(digests.count) are more than \(Self.objectLimit)")
        }
        let found = digests.map { objects[[user.name, namespace, $0]] }
        let missing = zip(digests, found).filter { $0.1 == nil }.map { $0.0 }
        guard missing.isEmpty else { return ["missing": JSONValue(missing)] }
        // A request may name the same object many times.
        var footprint = 0
        for case let object? in found {
            footprint += object.json.footprint
            guard footprint > Self.footprintLimit else { continue }
            throw StatusError(.requestEntityTooLarge, "objects: take more than \(Self.footprintLimit >> 20) MiB")
        }
        return try await respond(found.compactMap(\.self))
    }

    /// Resolves a request, if the user could have made the hub import the packs that it lacks.
    private func resolve(_ request: PlanRequest, by user: UserInfo) async throws -> PlanResolution {
        try await authorizeImports(of: request, by: user)
        return try await resolver.resolve(request)
    }

    private func authorizeImports(of request: PlanRequest, by user: UserInfo) async throws {
        let namespace = request.cluster.namespace
        let sources = [request.cluster.spec] + request.list(ClusterProfile.self).map(\.spec)
        let values = sources.map(\.encodedText) + request.list(Pack.self).map { $0.values }
        if values.contains(where: { $0.utf8.contains(ProviderCredentials.key.utf8) }) {
            try await require("create", ClusterProfile.definition, of: user, in: namespace)
        }
        for registry in request.input.missingPacks.isEmpty ? [] : request.list(PackRegistry.self) {
            try await require("create", ClusterProfile.definition, of: user, in: namespace)
            guard try await resolver.client.find(registry.key)?.spec != registry.spec else { continue }
            try await require("create", PackRegistry.definition, of: user, in: namespace)
            try await PackRegistryAdmission(authorizer: authorizer).authorize(registry, user)
        }
    }

    private func require(
        _ verb: String, _ definition: ResourceDefinition, of user: UserInfo, in namespace: String
    ) async throws {
        let resource = definition.groupResource
        let attributes = RequestAttributes(user: user, verb: verb, resource: resource, namespace: namespace)
        if await authorizer.allows(attributes) { return }
        throw StatusError.forbidden(
            resource, "", "the plan requires that \(user.name) may \(verb) them in the namespace \(namespace)")
    }
}
