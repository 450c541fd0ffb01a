import Bundles
public import ContentStore
public import CorbelAPI
public import Effects
import OCI
public import Planning
import Reports
public import ResourceClient
import YAML

/// A profile or a cluster with its packs, as objects for another hub, another project or a new cluster.
public struct ObjectExport: Sendable {
    /// The largest blob of a pack, in bytes.
    private static let blobLimit = 256 << 20

    private let namespace: String
    private let packs: [Pack]
    private let profiles: [ClusterProfile]
    private let cluster: EdgeCluster?

    /// - Parameter profile: `NAME` or `NAME:VERSION`.
    public init(profile: String, in namespace: String, of client: any ResourceClient) async throws {
        let catalog = try await ProfileCatalog(in: namespace, of: client)
        self.namespace = namespace
        profiles = [try catalog.profile(profile)]
        packs = try catalog.packs(of: profiles)
        cluster = nil
    }

    public init(cluster name: String, in namespace: String, of client: any ResourceClient) async throws {
        let catalog = try await ProfileCatalog(in: namespace, of: client)
        var cluster = try await client.existingCluster(name, in: namespace)
        // Approvals and Corbel's annotations are requests to the running cluster.
        for key in EdgeCluster.approvals + [UpdatePolicy.fields.timeZoneRule.key]
        where cluster.json["spec", "update", key] != nil {
            cluster.json["spec", "update", key] = nil
        }
        cluster.revertApproval = nil
        cluster.annotations = cluster.annotations.filter { !$0.key.hasPrefix("corbel.dev/") }
        self.namespace = namespace
        self.cluster = cluster
        profiles = try catalog.profiles(of: cluster)
        packs = try catalog.packs(of: profiles)
    }

    private var groups: [(file: String, objects: [JSONValue])] {
        [
            ("packs.yaml", packs.map(\.json.portable)), ("profiles.yaml", profiles.map(\.json.portable)),
            ("cluster.yaml", cluster.map { [$0.json.portable] } ?? []),
        ]
    }

    /// The objects as a `List`.
    public var json: JSONValue { ["apiVersion": "v1", "kind": "List", "items": .array(groups.flatMap(\.objects))] }

    /// The objects as YAML documents.
    public var yamlText: String { Self.yamlText(groups.flatMap(\.objects)) }

    /// The Secrets that the cluster refers to. They are not exported.
    public var secretNames: [String] {
        cluster?.referencedSecretNames ?? []
    }

    /// The packs that have blobs, which only ``write(to:files:from:)`` exports.
    public var packsWithBlobs: [String] { packs.filter { !$0.blobs.isEmpty }.map(\.name) }

    /// Writes the objects as YAML files, and beside them the blobs of the packs as in an OCI layout.
    ///
    /// - Returns: The names of the YAML files.
    /// - Throws: `UserFacingError` if the directory has files already.
    public func write(
        to directory: String, files: any FileStore, from registry: any ContentSource
    ) async throws -> [String] {
        try await files.makeDirectory(directory, mode: 0o755)
        guard try await files.list(directory).isEmpty else {
            throw UserFacingError("\(directory) is not empty", hint: "name a new directory")
        }
        for blob in packs.flatMap(\.blobDescriptors) {
            let bytes = try await registry.bytes(
                ofBlob: blob.digest, in: .content(of: namespace), limit: Self.blobLimit)
            try await files.makeDirectory("\(directory)/blobs/sha256", mode: 0o755)
            try await files.writeDurably("\(directory)/\(OCILayout.file(of: blob.digest))", bytes, mode: 0o644)
        }
        let written = groups.filter { !$0.objects.isEmpty }
        for (file, objects) in written {
            try await files.writeDurably("\(directory)/\(file)", Array(Self.yamlText(objects).utf8), mode: 0o644)
        }
        return written.map(\.file)
    }

    /// Uploads the blobs that an export has beside the file of a Pack. Does nothing for other manifests.
    ///
    /// - Parameters:
    ///   - manifests: The result of ``ObjectApplier/prepare(_:)``.
    ///   - absolute: Resolves the path of a manifest's file.
    public static func uploadBlobs(
        of manifests: [Manifest], files: any FileReader, to registry: any ContentStore, absolute: (String) -> String
    ) async throws {
        for manifest in manifests where manifest.object.hasKind(Pack.groupKind) {
            let directory = "/" + absolute(manifest.file).split(separator: "/").dropLast().joined(separator: "/")
            let (layout, repository) = (
                OCILayout(directory: directory, files: files), Repository.content(of: manifest.object.namespace)
            )
            for blob in Pack(json: manifest.object.json).blobDescriptors {
                guard try await layout.size(ofBlob: blob.digest, in: repository) != nil else { continue }
                try await registry.copy(blob, from: layout, in: repository, to: repository)
            }
        }
    }

    private static func yamlText(_ objects: [JSONValue]) -> String {
        objects.map(\.yamlText).joined(separator: "---\n")
    }
}
