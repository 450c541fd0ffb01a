public import ContentStore
public import CorbelAPI
import FleetRollouts
public import HostRegistration
import OCI
import ObjectChecks
public import Planning
public import ResourceClient
public import Revisions

/// Checks the objects and container images that a revision adds or changes, for plans and for pending updates.
public struct ContentChecker: Sendable {
    let client: any ResourceClient
    let layers: LayerContentCache
    let registry: any ContentSource
    public let dryRuns: SiteDryRuns
    let software: SoftwareChecker

    public init(
        client: any ResourceClient, layers: LayerContentCache, registry: any ContentSource, dryRuns: SiteDryRuns,
        software: SoftwareChecker
    ) {
        self.client = client
        self.layers = layers
        self.registry = registry
        self.dryRuns = dryRuns
        self.software = software
    }

    /// - Parameters:
    ///   - cluster: The cluster as it is stored, or with a planned spec. Its status is read from the store.
    ///   - usesSite: Whether to request a dry run at the site.
    public func check(
        _ target: ClusterRevision, of cluster: EdgeCluster, usesSite: Bool = true
    ) async throws -> ContentCheck {
        let running = try await self.running(in: cluster)
        let before = try await embeddedUnlessLost(running)
        let after = try await layers.embedded(target)
        let objects = ObjectCheck(from: before, to: after)
        let verdicts = try await dryRuns.verdicts(on: usesSite ? objects.dryRunObjects : [], at: cluster.key)
        var check = objects.result(after: verdicts.map { DryRunVerdict(json: $0) })
        check.findings += try await loadBalancerFindings(of: after, after: before, in: cluster)
        let missing = try await missingImages(of: target, from: running)
        if !missing.isEmpty { check.findings.append(Self.finding(missing: missing, from: target, of: cluster)) }
        check.findings += try await missingARM64Images(of: target)
        if target.agentImage != running?.agentImage { check.findings += try await missingAgentImage(of: target) }
        let ofImages = try await software.check(target, after: running, in: cluster)
        check.findings += ofImages.findings
        check.imageSigners = ofImages.signers
        if let running { try await software.addPackages(of: target, after: running, to: &check) }
        return check
    }

    private func loadBalancerFindings(
        of target: ClusterRevision, after running: ClusterRevision?, in cluster: EdgeCluster
    ) async throws -> [Finding] {
        let addresses = LoadBalancerAddresses(of: target)
        guard !addresses.isEmpty else { return [] }
        let names = cluster.pools.flatMap { pool -> [String] in pool.hosts + pool.spares }
        let hosts = try await client.find(EdgeHost.self, namespace: cluster.namespace, names: names)
        return addresses.findings(in: cluster, hosts: hosts, after: LoadBalancerAddresses(of: running))
    }

    private func missingAgentImage(of target: ClusterRevision) async throws -> [Finding] {
        guard let image = target.agentImage, try await registry.size(ofImage: image, in: target.namespace) == nil
        else { return [] }
        return [
            Finding(
                .blocks, .agentImageMissing, message: "the hub has no agent image \(image)",
                remedy: "push it with `corbel image push`, or name another image in options.agent.uri")
        ]
    }

    /// Only warns, since the cluster may have no ARM64 host.
    private func missingARM64Images(of target: ClusterRevision) async throws -> [Finding] {
        var findings: [Finding] = []
        for case let image? in [target.arm64OSImage, target.arm64KubernetesImage, target.arm64AgentImage] {
            guard try await registry.size(ofImage: image, in: target.namespace) == nil else { continue }
            findings.append(
                Finding(
                    .warns, .platformMismatch, message: "the hub lacks \(image), which ARM64 hosts need",
                    remedy: "push it with `corbel image push`"))
        }
        return findings
    }

    /// Returns the finding for a plan with a new, quarantined OS image. A forecast would keep it after the release.
    public func quarantineFinding(_ target: ClusterRevision, of cluster: EdgeCluster) async throws -> Finding? {
        let current = try await running(in: cluster)
        let images = target.distinctPools(after: current).flatMap { pool -> [String] in
            let own = target.forPool(pool).systemImages
            return own == current?.forPool(pool).systemImages ? [] : own
        }
        guard let quarantine = try await client.quarantine(of: images, in: cluster.namespace) else { return nil }
        return Finding(
            current == nil ? .risks : .blocks, .imageQuarantined, message: quarantine.message, remedy: quarantine.remedy
        )
    }

    /// Requests the report of a site's workloads.
    public func workloads(at cluster: ObjectKey) async throws -> SiteWorkloads {
        try await dryRuns.workloads(at: cluster).map { SiteWorkloads(received: $0) }
            ?? SiteWorkloads(omittedBecause: "it is not connected to the hub, or has not responded")
    }

    /// Returns the revision that a cluster runs; `nil` if it runs none yet.
    func running(in cluster: EdgeCluster) async throws -> ClusterRevision? {
        let stored = try await client.find(EdgeCluster.self, namespace: cluster.namespace, name: cluster.name)
        guard let name = stored?.currentRevision else { return nil }
        return try await client.find(ClusterRevision.self, namespace: cluster.namespace, name: name)
    }

    /// Returns the container images that a revision adds and the registry lacks, sorted.
    func missingImages(of target: ClusterRevision, from running: ClusterRevision?) async throws -> [String] {
        let known = running?.architectures == target.architectures ? running : nil
        let added = Set(target.layers.flatMap(\.images)).subtracting(known?.layers.flatMap(\.images) ?? [])
        let platforms = target.architectures.map(\.platform)
        var missing: [String] = []
        for image in added.sorted() {
            if try await lacks(image, for: platforms, in: target.namespace) { missing.append(image) }
        }
        return missing
    }

    /// A restored hub may lack the layers of the running revision. All objects then count as new.
    private func embeddedUnlessLost(_ revision: ClusterRevision?) async throws -> ClusterRevision? {
        guard let revision else { return nil }
        do {
            return try await layers.embedded(revision)
        } catch let error as StatusError where error.reason == .notFound {
            return nil
        }
    }

    private func lacks(_ name: String, for platforms: [String], in project: String) async throws -> Bool {
        guard let image = ImageReference(name), let repository = image.mirror(in: project) else { return true }
        guard let root = try await registry.manifest(image.manifest, in: repository) else { return true }
        for entry in root.manifests where entry.isFor(platforms) {
            if try await registry.manifest(.digest(entry.digest), in: repository) == nil { return true }
        }
        return false
    }

    private static func finding(
        missing images: [String], from target: ClusterRevision, of cluster: EdgeCluster
    ) -> Finding {
        let names =
            images.prefix(20).joined(separator: ", ") + (images.count > 20 ? " and \(images.count - 20) more" : "")
        let missing = Set(images)
        let layers = target.layers.filter { !missing.isDisjoint(with: $0.images) }.map(\.name).joined(separator: ", ")
        let push =
            "push a bundle with the images: `corbel bundle create`, then `corbel bundle push`; if no host pulls an "
            + "image, add it to pack.content.excludeImages in the values of its layer (\(layers))"
        return Finding(
            cluster.isAirGapped ? .blocks : .warns, .containerImageMissing,
            message: "the hub's registry lacks container images: \(names); the revision cannot pin their tags",
            remedy: cluster.isAirGapped ? push : "unless the hosts have them or reach their registries, \(push)")
    }
}
