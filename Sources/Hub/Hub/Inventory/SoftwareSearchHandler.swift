import APIServer
import ContentStore
import CorbelAPI
import Forecasts
import Operations
import Planning
import Reports
import ResourceClient

/// Finds the clusters that run a package or a container image: `GET /software/v1alpha1/PROJECT?search=TEXT`.
/// With `&patches=true`, it returns the project's `PatchStatus` instead.
///
/// It searches the revisions that clusters have last reported, so it also covers sites that are offline.
struct SoftwareSearchHandler: RequestHandler {
    private static let matchLimit = 200

    let client: any ResourceClient
    let registry: any ContentSource
    let images: SoftwareChecker
    let authorizer: any Authorizer
    /// The software of revisions, which never change, by the UID of their cluster and their name.
    let sets = SharedCache<[String], SoftwareSet>(limit: 256 << 20)

    func handle(_ request: APIRequest) async -> APIResponse {
        await .catching {
            let project = String(request.path.dropFirst(SoftwareMatch.pathPrefix.count))
            let attributes = RequestAttributes(
                user: request.user, verb: "list", resource: ClusterRevision.definition.groupResource, subresource: "",
                namespace: project, name: "")
            guard !project.isEmpty, await authorizer.allows(attributes) else { throw attributes.forbiddenError }
            if request.method == "GET", request.parameter("patches") == "true" {
                let text = request.parameter("search") ?? ""
                return .document(.init(body: try await patchStatus(of: project, search: text).json.encoded))
            }
            guard request.method == "GET", let text = request.parameter("search"), (2...200).contains(text.count) else {
                throw StatusError(.badRequest, "search: must have 2 to 200 characters, such as \"openssl 3.0\"")
            }
            return .document(.init(body: try await search(text.replacing(":", with: " "), in: project).json.encoded))
        }
    }

    private func patchStatus(of project: String, search: String) async throws -> PatchStatus {
        let report = try await client.find(ScanReport.self, namespace: project, name: ScanReport.objectName)
        var input = PatchStatus.Input()
        var pending: Set<String> = []
        input.packs = try await client.list(Pack.self, namespace: project)
        for cluster in try await client.list(EdgeCluster.self, namespace: project) {
            if let name = cluster.currentRevision, let set = try await software(ofRevision: name, of: cluster) {
                input.sets[set, default: []].append(cluster.name)
            }
            if let name = cluster.latestRevision, name != cluster.currentRevision {
                pending.formUnion(
                    try await client.find(ClusterRevision.self, namespace: project, name: name)?.allImages ?? [])
            }
        }
        let profiles = try await client.list(ClusterProfile.self, namespace: project)
        for profile in Set(profiles.map { $0.profileName }).compactMap({ profiles.newest($0) }) {
            input.sets[SoftwareSet(profile, packs: input.packs), default: []] += []
        }
        for image in Set(input.sets.keys.flatMap(\.imageFiles)) {
            input.inventories[image] = try await images.inventory(of: image, in: project)
        }
        if let report {
            input.findings = try await images.findings(of: Set(input.sets.keys.flatMap(\.images)), in: report)
        }
        input.releases = try await ReleaseIndex(report, for: profiles, in: project, client: client, registry: registry)
        var status = PatchStatus(input, search: search, limit: Self.matchLimit)
        status.releasesTime = report?.releasesTime
        status.databaseTime = report?.databaseTime
        status.images = pending.union(status.images).sorted()
        return status
    }

    private func software(ofRevision name: String, of cluster: EdgeCluster) async throws -> SoftwareSet? {
        if let known = sets[[cluster.uid, name]] { return known }
        let set = try await client.find(ClusterRevision.self, namespace: cluster.namespace, name: name).map {
            SoftwareSet($0)
        }
        if let set { sets.insert(set, bytes: 0, for: [cluster.uid, name]) }
        return set
    }

    private func search(_ text: String, in project: String) async throws -> SoftwareMatch.Results {
        var (results, found) = (SoftwareMatch.Results(), [[String]: Set<String>]())
        // The clusters of a fleet share their images.
        var packages: [String: [String]?] = [:]
        for cluster in try await client.list(EdgeCluster.self, namespace: project) {
            guard let name = cluster.currentRevision,
                let revision = try await client.find(ClusterRevision.self, namespace: project, name: name)
            else { continue }
            var matches = revision.layers.flatMap { layer in
                layer.images.filter { $0.matches(search: text) }.map { [$0, "layer \(layer.name)"] }
            }
            let system = "OS image \(revision.osPack):\(revision.osVersion)"
            let shared = revision.forPool(nil).systemImages
            let systems = revision.systemImages.map { ($0, shared.contains($0) ? system : "OS image of a pool") }
            let sources = systems + revision.kubernetesImages.map { ($0, "Kubernetes image") }
            for (image, _) in sources where !packages.keys.contains(image) {
                let listed = try await images.inventory(of: image, in: project)?.packages
                packages.updateValue(listed?.filter { $0.matches(search: text) }, forKey: image)
            }
            let lists: [[String]?] = sources.map { packages[$0.0] ?? nil }
            if lists.isEmpty || lists.contains(nil) { results.unlisted.append(cluster.name) }
            for (names, source) in zip(lists, sources) { matches += (names ?? []).map { [$0, source.1] } }
            let kubernetes = "kubernetes \(revision.kubernetesVersion)"
            if kubernetes.matches(search: text) { matches.append([kubernetes, "Kubernetes layer"]) }
            for match in matches { found[match, default: []].insert(cluster.name) }
        }
        results.isTruncated = found.count > Self.matchLimit
        results.matches = found.sorted { $0.key.lexicographicallyPrecedes($1.key) }.prefix(Self.matchLimit).map {
            SoftwareMatch(name: $0[0], source: $0[1], clusters: $1.sorted())
        }
        return results
    }
}
