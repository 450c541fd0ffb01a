import APIMachinery
import Bundles
import CorbelAPI
import OCI
import Registry
import ResourceClient

/// What the objects of a project use of its registry. Collection and deletion both go by it.
struct ContentUse {
    private let project: String
    private(set) var roots = ContentRoots()
    /// Whether a profile may use container images, or OS and Kubernetes images, that only resolving it would reveal.
    private var hasUnknown = (containerImages: false, imageFiles: false)
    /// The words that have been examined. The revisions of a fleet repeat most of them.
    private var seen: Set<[UInt8]> = []

    init(in project: String, client: any ResourceClient, registry: Registry) async throws {
        self.project = project
        var resolved: Set<String> = []
        try await client.forEachObject(of: ClusterRevision.groupKind, namespace: project) { object in
            let revision = ClusterRevision(object)
            add([object.spec, Self.completed(revision.layers.flatMap(\.images))], for: object)
            resolved.formUnion(revision.profiles.map { "\($0.name):\($0.version)" })
        }
        try await client.forEachObject(of: EtcdSnapshot.groupKind, namespace: project) {
            add([$0.json, Self.completed(EtcdSnapshot($0).images)], for: $0)
        }
        try await client.forEachObject(of: PackRegistry.groupKind, namespace: project) { add($0.json, for: $0) }
        for kind in [ClusterUpdate.groupKind, Timeline.groupKind, UsageHistory.groupKind] {
            try await client.forEachObject(of: kind, namespace: project) {
                add(.string($0.archiveDigest ?? ""), for: $0)
            }
        }
        // Hosts write the status of these, so only the spec counts.
        for kind in [EdgeCluster.groupKind, EdgeHost.groupKind] {
            try await client.forEachObject(of: kind, namespace: project) { add($0.spec, for: $0) }
        }
        var packsWithMacros: Set<String> = []
        try await client.forEachObject(of: Pack.groupKind, namespace: project) { object in
            let pack = Pack(object)
            add([object.spec, Self.completed(pack.images)], for: object)
            if pack.values.utf8.contains("{{".utf8) { packsWithMacros.insert(pack.packName) }
            guard let repository = Repository("\(project)/packs/\(pack.packName)") else { return }
            roots.tags[.init(pack.version.replacing("+", with: "_"), in: repository)] = "Pack \(pack.name)"
        }
        // Each profile with the name of its object, and whether macros may compose the name of an image file.
        var profiles: [String: (name: String, hasMacros: Bool)] = [:]
        try await client.forEachObject(of: ClusterProfile.groupKind, namespace: project) { object in
            let profile = ClusterProfile(object)
            add(object.spec, for: object)
            let hasMacros = profile.layers.filter { $0.type == .os || $0.type == .k8s }.contains {
                $0.values.utf8.contains("{{".utf8) || packsWithMacros.contains($0.pack?.name ?? "")
            }
            profiles["\(profile.profileName):\(profile.version)"] = (profile.name, hasMacros)
        }
        for tag in try await registry.tags(in: .bundles(of: project)) {
            guard let receipt = try await BundleReceipt.read(tag, of: project, in: registry),
                let name = receipt.profiles.compactMap({ profiles[$0]?.name }).min()
            else { continue }
            resolved.formUnion(receipt.profiles)
            roots.tags[.init(tag, in: .bundles(of: project))] = "ClusterProfile \(name)"
            roots.digests.merge(receipt.digests.map { ($0, "ClusterProfile \(name)") }) { first, _ in first }
        }
        let unresolved = profiles.filter { !resolved.contains($0.key) }.values
        hasUnknown = (!unresolved.isEmpty, unresolved.contains { $0.hasMacros })
        try await addReplacedImages(in: registry)
        try await addScans(client)
    }

    /// This comes last, so that the advisories of earlier days are collected.
    private mutating func addScans(_ client: any ResourceClient) async throws {
        for report in try await client.list(ScanReport.self, namespace: project) {
            add(JSONValue(report.images.map { $0.findings.digest }), for: Unstructured(report))
        }
        guard let name = Advisories.name, let tag = name.tag, let mirror = name.mirror(in: project) else { return }
        roots.tags[.init(tag, in: mirror)] = "ScanReport \(ScanReport.objectName)"
    }

    private mutating func addReplacedImages(in registry: Registry) async throws {
        for (repository, used) in Dictionary(grouping: roots.tags.keys, by: \.repository) {
            let users = Dictionary(used.map { ($0.replacedPrefix, roots.tags[$0]) }) { first, _ in first }
            for name in try await registry.tags(in: repository) {
                if let user = users[String(name.dropLast(12))] { roots.tags[.init(name, in: repository)] = user }
            }
        }
    }

    /// Whether a tag has to stay although no object names it.
    func keepsTag(in repository: Repository, isImageFile: Bool) -> Bool {
        let name = repository.description.split(separator: "/").dropFirst().first ?? ""
        if name == "packs" || repository == .bundles(of: project) || repository.patchedImage != nil { return false }
        if repository == Advisories.name?.mirror(in: project) { return false }
        // Clusters use only the repositories that are named after a registry. The others, such as that of the
        // installers, are for users.
        guard name.contains(".") || name.hasPrefix("localhost") else { return true }
        return isImageFile ? hasUnknown.imageFiles : hasUnknown.containerImages
    }

    /// Returns the names of images with their implied tag.
    private static func completed(_ images: [String]) -> JSONValue {
        JSONValue(images.map { $0.split(separator: "/").last?.contains(":") == true ? $0 : "\($0):latest" })
    }

    /// Adds every word that may be a digest or the name of an image, so that a new field cannot lose its content.
    private mutating func add(_ json: JSONValue, for object: Unstructured) {
        for part in json.arrayValue ?? json.objectValue?.values ?? [] { add(part, for: object) }
        let colon = UInt8(ascii: ":")
        guard let text = json.stringValue, text.utf8.contains(colon) else { return }
        for bytes in Array(text.utf8).split(whereSeparator: { !Self.isOfName[Int($0)] }) {
            guard bytes.count <= 512, bytes.dropLast().contains(colon), seen.insert(Array(bytes)).inserted else {
                continue
            }
            let (word, user) = (String(repairing: bytes), "\(object.kind) \(object.name)")
            if let digest = Digest(String(word.suffix(71))) {
                if roots.digests[digest] == nil { roots.digests[digest] = user }
            } else if let image = ImageReference(word), let tag = image.tag, let mirror = image.mirror(in: project) {
                roots.tags[.init(tag, in: mirror)] = user
            }
        }
    }

    private static let isOfName = (0...UInt8.max).map { byte in
        byte.isDigit || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte | 0x20) || "._-/:@".utf8.contains(byte)
    }
}
