public import ContentStore
public import CorbelAPI
import ImageFormat
import OCI
import Planning
public import Reports
public import ResourceClient
import Revisions

/// Reads the trailers of image files, for the checks of `ImageCheck` and `HostSoftware`.
public struct SoftwareChecker: Sendable {
    private let client: any ResourceClient
    private let registry: any ContentSource
    /// The clusters of a fleet share their images.
    private let cache = SharedCache<Digest, ImageSummary>(limit: 4 << 20)
    private let scans = SharedCache<Digest, ScanFindings>(limit: 64 << 20)

    public init(client: any ResourceClient, registry: any ContentSource) {
        self.client = client
        self.registry = registry
    }

    /// Returns the problems of a change from `running` to `target`, each once for all architectures, and the
    /// signers for `ContentCheck.imageSigners`.
    func check(
        _ target: ClusterRevision, after running: ClusterRevision?, in cluster: EdgeCluster
    ) async throws -> (findings: [Finding], signers: [String: String]) {
        var findings: [Finding] = []
        var signers: [String: String] = [:]
        for pool in target.distinctPools(after: running) {
            let own = try await checkPool(target.forPool(pool), after: running?.forPool(pool), in: cluster)
            for finding in own.findings where !findings.contains(finding) { findings.append(finding) }
            signers.merge(own.signers) { $1 }
        }
        return (findings, signers)
    }

    private func checkPool(
        _ target: ClusterRevision, after running: ClusterRevision?, in cluster: EdgeCluster
    ) async throws -> (findings: [Finding], signers: [String: String]) {
        var summaries: [String: ImageSummary] = [:]
        for case let revision? in [target, running] {
            for image in revision.imageFiles where summaries[image] == nil {
                summaries[image] = try await summary(of: image, in: target.namespace)
            }
        }
        var hosts: [EdgeHost] = []
        if target.isAgentMode {
            let names = cluster.pools.flatMap { pool -> [String] in pool.hosts + pool.spares }
            hosts = try await client.find(
                EdgeHost.self, namespace: cluster.namespace, names: Array(names.prefix(EdgeCluster.hostLimit)))
        }
        let images = ImageCheck(of: target, after: running, summaries: summaries)
        let inventories = images.usableInventories
        var seen: Set<Finding> = []
        let ofSoftware = target.architectures.flatMap { architecture -> [Finding] in
            let software = { HostSoftware(of: $0, on: architecture, inventories: inventories, hosts: hosts) }
            let previous = running?.architectures.contains(architecture) == true ? running : nil
            return software(target).findings(after: previous.map(software)).filter { seen.insert($0).inserted }
        }
        return (images.findings + ofSoftware, images.signers)
    }

    /// Adds the packages that a change replaces, and the vulnerabilities that it fixes.
    func addPackages(
        of target: ClusterRevision, after running: ClusterRevision, to check: inout ContentCheck
    ) async throws {
        let project = target.namespace
        var changes: Set<String> = []
        for pool in target.distinctPools(after: running) {
            let sides = [running, target].map { $0.forPool(pool).imageFiles(for: .amd64) }
            for images in [sides.map(\.system), sides.map(\.kubernetes)] where images[0] != images[1] {
                guard let before = try await inventory(of: images[0] ?? "", in: project)?.versions,
                    let after = try await inventory(of: images[1] ?? "", in: project)?.versions
                else { continue }
                for name in Set(before.keys).union(after.keys) where before[name] != after[name] {
                    changes.insert("\(name): \(before[name] ?? "none") -> \(after[name] ?? "none")")
                }
            }
        }
        check.packageChanges =
            changes.sorted().prefix(100).map { String($0.prefix(200)) }
            + (changes.count > 100 ? ["and \(changes.count - 100) more"] : [])
        guard let fixed = try await vulnerabilities(of: SoftwareSet(running), notIn: SoftwareSet(target), in: project)
        else { return }
        check.fixedCount = fixed.count
        check.fixedVulnerabilities = fixed.first(30).map { "\($0.id) (\($0.severity.rawValue))" }
    }

    /// Returns `nil` if an image file that changes is not scanned.
    private func vulnerabilities(
        of old: SoftwareSet, notIn new: SoftwareSet, in project: String
    ) async throws -> ScanFindings? {
        guard old.images != new.images,
            let report = try await client.find(ScanReport.self, namespace: project, name: ScanReport.objectName)
        else { return nil }
        let known = try await findings(of: Set(old.images + new.images), in: report)
        guard Set(old.imageFiles).symmetricDifference(new.imageFiles).allSatisfy({ known[$0] != nil }) else {
            return nil
        }
        // A container image that is not scanned may still have what its predecessor had.
        let isComplete = Set(new.images).subtracting(old.images).allSatisfy { known[$0] != nil }
        let sides = [isComplete ? old.images : old.imageFiles, new.images].map { images in
            images.compactMap { known[$0] }.reduce(into: ScanFindings()) { $0.add($1) }
        }
        return sides[0].subtracting(sides[1])
    }

    /// Returns the findings of those images that a report covers. A blob that is lost or malformed covers nothing.
    public func findings(of images: Set<String>, in report: ScanReport) async throws -> [String: ScanFindings] {
        var found: [String: ScanFindings] = [:]
        let repository = Repository.content(of: report.namespace)
        for image in report.images where images.contains(image.name) {
            guard let digest = Digest(image.findings.digest),
                let size = try await registry.size(ofBlob: digest, in: repository), size <= 16 << 20
            else { continue }
            if scans[digest] == nil {
                let bytes = try await registry.bytes(ofBlob: digest, in: repository, limit: 16 << 20)
                if let parsed = ScanFindings(parsing: bytes) {
                    scans.insert(parsed, bytes: 4 * bytes.count + 64, for: digest)
                }
            }
            found[image.name] = scans[digest]
        }
        return found
    }

    /// Returns `nil` if the project lacks the image, or if it is not a valid image file.
    public func inventory(of image: String, in project: String) async throws -> ImageInventory? {
        try await summary(of: image, in: project)?.inventory
    }

    /// Returns `nil` if the project lacks the image.
    private func summary(of image: String, in project: String) async throws -> ImageSummary? {
        guard let digest = ImageDigest.of(reference: image).flatMap({ Digest($0) }),
            let size = try await registry.size(ofImage: image, in: project)
        else { return nil }
        let bytes = ImageBytes(blob: digest, size: size, in: .content(of: project), of: registry)
        return try await cache.value(for: digest) {
            let summary = try await ImageSummary(of: bytes)
            return (summary, 1024 + (summary.inventory?.json.encoded.count ?? 0))
        }
    }
}
