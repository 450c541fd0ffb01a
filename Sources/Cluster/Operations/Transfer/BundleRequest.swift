public import Bundles
public import ContentStore
public import CorbelAPI
public import OCI
public import Planning
import Reports
public import ResourceClient
import Revisions

/// Collects what a bundle needs for some profiles and clusters.
public struct BundleRequest: Sendable {
    private let profileNames: [String]
    private let clusterNames: [String]
    private let platforms: [String]
    private let namespace: String
    /// A profile to include that the hub does not have yet.
    public var draft: ClusterProfile?
    /// The minor version of Kubernetes from which clusters have to reach the profiles, with the packs between.
    public var oldestMinor: Int?

    /// - Parameters:
    ///   - profiles: `NAME` or `NAME:VERSION`. They are rendered together, with the defaults of their variables.
    ///   - clusters: Clusters whose profiles are rendered with their variables. They are not part of the bundle.
    public init(profiles: [String], clusters: [String], platforms: [String], namespace: String) {
        profileNames = profiles
        clusterNames = clusters
        self.platforms = platforms
        self.namespace = namespace
    }

    /// Renders the profiles, and returns their objects and the revisions that name their images.
    ///
    /// - Parameter warn: Receives a sentence if variables got made-up values.
    public func resolve(
        with client: any ResourceClient, planning: PlanningClient, warn: (String) -> Void
    ) async throws -> (contents: BundleContents, revisions: [ClusterRevision]) {
        var catalog = try await ProfileCatalog(in: namespace, of: client)
        var profiles = Set(try profileNames.map(catalog.profile)).sorted { $0.name < $1.name }
        if let draft { profiles.append(draft) }
        let samples = try SampleCluster.all(for: profiles, in: namespace)
        let unset = SampleCluster.unsetVariables(of: profiles).joined(separator: ", ")
        if !unset.isEmpty {
            warn("these variables got made-up values: \(unset); if they select images, use --cluster instead")
        }
        var targets = samples.map { (cluster: $0.cluster, profiles: $0.profiles) }
        for name in clusterNames {
            let cluster = try await client.existingCluster(name, in: namespace)
            let own = try catalog.profiles(of: cluster)
            targets.append((cluster, own))
            profiles += own.filter { !profiles.contains($0) }
        }
        var steps: [Pack] = []
        var revisions: [ClusterRevision] = []
        for (cluster, own) in targets {
            if let oldestMinor, let route = try catalog.route(from: oldestMinor, to: own) {
                steps += route.packs
                revisions += route.revisions
            }
            let request = try await request(for: cluster, profiles: own, catalog, client)
            revisions.append(try Self.revision(try await planning.resolve(request)))
            catalog.packs += try await planning.importedPacks(request)
        }
        let packs = Set(try catalog.packs(of: profiles) + steps).sorted { $0.name < $1.name }
        let contents = BundleContents(
            packs: packs.map { Pack(json: $0.json.portable) },
            profiles: profiles.map { ClusterProfile(json: $0.json.portable) }, platforms: platforms)
        return (contents, revisions)
    }

    /// Finds the image files and container images of revisions, in the project's mirror or their registries.
    ///
    /// - Parameter unavailable: Receives a line for each image that cannot be had.
    /// - Throws: `UserFacingError` if there was one.
    public func images(
        of revisions: [ClusterRevision], in mirror: ImageMirror, upstream: ImageMirror.Upstream,
        progress: (String) -> Void, unavailable: (String) -> Void
    ) async throws -> [SourceImage] {
        var types: [String: MediaType] = [:]
        for revision in revisions {
            for image in revision.systemImages { types[image] = .systemImage }
            for image in revision.kubernetesImages { types[image] = .kubernetesImage }
            for image in revision.agentImages { types[image] = .agentImage }
        }
        let names = Set(types.keys).union(revisions.flatMap(\.layers).flatMap(\.images)).sorted()
        var found: [SourceImage] = []
        for text in names {
            progress(text)
            do {
                guard let name = ImageReference(text) else { throw StatusError(.invalid, "not the name of an image") }
                if let type = types[text] {
                    found.append(try await mirror.hostImage(name, of: type, upstream: upstream))
                } else {
                    found.append(try await mirror.image(name, platforms: platforms, upstream: upstream))
                }
            } catch let error as StatusError {
                let layer = revisions.flatMap(\.layers).first { $0.images.contains(text) }
                unavailable(text + (layer.map { " of the layer \($0.name)" } ?? "") + ": \(error.message)")
            }
        }
        guard found.count == names.count else {
            throw UserFacingError(
                "the images above are not available (\(names.count - found.count) of \(names.count))",
                hint: "sign in to their registries with `skopeo login`, or add them with `corbel image push`; if no "
                    + "host pulls an image, add it to pack.content.excludeImages in the values of its layer")
        }
        return found
    }

    private func request(
        for cluster: EdgeCluster, profiles: [ClusterProfile], _ catalog: ProfileCatalog, _ client: any ResourceClient
    ) async throws -> PlanRequest {
        let packs = profiles.flatMap(\.layers).compactMap(\.pack).compactMap(catalog.pack)
        let registries = try await client.list(PackRegistry.self, namespace: namespace)
        let secrets = try await client.find(
            Secret.self, namespace: namespace, names: cluster.variableSecretNames + registries.compactMap(\.secretName))
        let objects = [profiles.map(\.json), packs.map(\.json), registries.map(\.json), secrets.map(\.json)]
        return PlanRequest(cluster: cluster, objects: objects.joined().map { Unstructured(json: $0) })
    }

    private static func revision(_ resolution: PlanResolution) throws -> ClusterRevision {
        switch resolution {
        case .resolved(let resolved): return ClusterRevision(json: ["spec": resolved.spec])
        case .invalid(let problems):
            throw UserFacingError(
                "the profiles cannot be rendered: " + problems.joined(separator: "; "),
                hint: "correct these problems; if they are due to made-up values, use --cluster")
        }
    }
}
