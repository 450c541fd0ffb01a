import APIServer
import CorbelAPI
import Forecasts
import Operations
import ResourceClient

/// Finds the clusters that run a package or a container image: `GET /software/v1alpha1/PROJECT?search=TEXT`.
///
/// It searches the revisions that clusters have last reported, so it also covers sites that are offline.
struct SoftwareSearchHandler: RequestHandler {
    private static let matchLimit = 200

    let client: any ResourceClient
    let images: SoftwareChecker
    let authorizer: any Authorizer

    func handle(_ request: APIRequest) async -> APIResponse {
        await .catching {
            let project = String(request.path.dropFirst(SoftwareMatch.pathPrefix.count))
            let attributes = RequestAttributes(
                user: request.user, verb: "list", resource: ClusterRevision.definition.groupResource, subresource: "",
                namespace: project, name: "")
            guard !project.isEmpty, await authorizer.allows(attributes) else { throw attributes.forbiddenError }
            guard request.method == "GET", let text = request.parameter("search"), (2...200).contains(text.count) else {
                throw StatusError(.badRequest, "search: must have 2 to 200 characters, such as \"openssl 3.0\"")
            }
            return .document(.init(body: try await search(text.replacing(":", with: " "), in: project).json.encoded))
        }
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
