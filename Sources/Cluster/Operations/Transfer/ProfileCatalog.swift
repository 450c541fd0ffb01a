public import CorbelAPI
import Reports
public import ResourceClient
import Revisions

/// The profiles and packs of a project, as they are written for another hub.
struct ProfileCatalog {
    private let namespace: String
    private let profiles: [ClusterProfile]
    var packs: [Pack]

    init(in namespace: String, of client: any ResourceClient) async throws {
        self.namespace = namespace
        profiles = try await client.list(ClusterProfile.self, namespace: namespace)
        packs = try await client.list(Pack.self, namespace: namespace)
    }

    /// Returns the profile that `NAME` or `NAME:VERSION` stands for. The version may be omitted if there is only one.
    func profile(_ text: String) throws -> ClusterProfile {
        let parts = text.split(separator: ":", maxSplits: 1).map(String.init)
        let named = profiles.filter { $0.profileName == parts.first || $0.name == parts.first }
        let matching = named.filter { parts.count < 2 || $0.version == parts[1] }
        if matching.count == 1 { return matching[0] }
        if Set(matching.map(\.version)).count == 1 {
            throw UserFacingError(
                "\(text): the ClusterProfiles \(matching.map(\.name).joined(separator: ", ")) are the same version",
                hint: "keep the first, which clusters use, and delete the others or change their spec.version")
        }
        guard let first = named.first else {
            throw UserFacingError(
                "there is no profile \"\(text)\" in the namespace \(namespace)",
                hint: "`corbel profile list -n \(namespace)` lists those that exist")
        }
        throw UserFacingError(
            "\(text): the profile has the versions \(named.map(\.version).sorted().joined(separator: ", "))",
            hint: "name one of them, such as \(first.profileName):\(first.version)")
    }

    /// Returns the profile that a cluster starts from if the user names none, in its newest version.
    func onlyBaseProfile() throws -> ClusterProfile {
        let bases = profiles.filter { $0.layers.contains { $0.type == .os } }
        if Set(bases.map { $0.profileName }).count == 1 {
            let ordered = bases.compactMap { base in SemanticVersion(base.version).map { (version: $0, profile: base) }
            }
            if let newest = bases.count == 1 ? bases.first : ordered.max(by: { $0.version < $1.version })?.profile {
                return newest
            }
        }
        guard !bases.isEmpty else {
            throw UserFacingError(
                "the project \(namespace) has no profile with an OS layer",
                hint:
                    "`corbel init` creates one; after `corbel project share`, copying the images takes some minutes"
            )
        }
        let names = bases.map { "\($0.profileName):\($0.version)" }.sorted().joined(separator: ", ")
        throw UserFacingError(
            "the project \(namespace) has several profiles", hint: "pass --profile with one of \(names)")
    }

    func profiles(of cluster: EdgeCluster) throws -> [ClusterProfile] {
        try cluster.profiles.map { reference in
            let version = reference.profile(among: self.profiles)?.version ?? reference.version
            return try profile("\(reference.name):\(version)")
        }
    }

    /// Returns the packs of the profiles' layers, each once, sorted by name. Throws if one does not exist.
    func packs(of profiles: [ClusterProfile]) throws -> [Pack] {
        let found = try profiles.flatMap(\.layers).compactMap(\.pack).map { reference in
            guard let pack = pack(reference) else {
                throw UserFacingError(
                    "there is no pack \(reference.name) \(reference.version) in the namespace \(namespace)",
                    hint: "add it with `corbel pack push`; a PackRegistry provides it only once a cluster uses it")
            }
            return pack
        }
        return Set(found).sorted { $0.name < $1.name }
    }

    /// Returns the newest Kubernetes pack of each minor version between one and that of the profiles, and revisions
    /// that have only the images of these steps and of those for etcd.
    func route(from minor: Int, to profiles: [ClusterProfile]) throws -> (packs: [Pack], revisions: [ClusterRevision])?
    {
        guard let target = profiles.flatMap(\.layers).first(where: { $0.type == .k8s })?.pack.flatMap(pack),
            let version = SemanticVersion(target.version), minor < version.minor
        else { return nil }
        let steps = try (minor + 1..<version.minor).map { step in
            if let pack = packs.newest(target.packName, in: "1.\(step)") { return pack }
            throw UserFacingError(
                "there is no pack \(target.packName) for Kubernetes 1.\(step)",
                hint: "build it with `corbel profile upgrade NAME --kubernetes-from 1.\(minor)`")
        }
        // kubeadm has had etcd 3.6 since Kubernetes 1.34.
        var etcd = packs.newest(target.packName, in: "1.\(minor)")?.etcdVersion?.series ?? (minor < 34 ? "3.5" : "3.6")
        let revisions = (steps + [target]).map { pack in
            var layer = RevisionLayer(profile: "", name: "k8s", type: .k8s)
            layer.images = pack == target ? [] : pack.images.filter { !pack.includedImages.contains($0) }
            if let series = pack.etcdVersion?.series, series != etcd {
                layer.images +=
                    KubernetesRelease.etcdPrerequisites[series].map { ["registry.k8s.io/etcd:\($0)-0"] } ?? []
                etcd = series
            }
            var revision = ClusterRevision(json: [:])
            revision.osImage = AgentMode.systemURI
            revision.kubernetesImage = pack.imageFile
            revision.layers = [layer]
            return revision
        }
        return (steps, revisions)
    }

    func pack(_ reference: PackReference) -> Pack? {
        packs.first {
            $0.packName == reference.name && $0.version == reference.version
                && (reference.registry == nil || $0.registry == reference.registry)
        }
    }
}

extension ResourceClient {
    /// Returns the profile that `NAME` or `NAME:VERSION` stands for, or throws `UserFacingError`.
    public func profile(_ text: String, in namespace: String) async throws -> ClusterProfile {
        try await ProfileCatalog(in: namespace, of: self).profile(text)
    }

    /// Returns a cluster, or throws `UserFacingError` if there is none of that name.
    public func existingCluster(_ name: String, in namespace: String) async throws -> EdgeCluster {
        guard let cluster = try await find(EdgeCluster.self, namespace: namespace, name: name) else {
            throw UserFacingError.noCluster(name, in: namespace)
        }
        return cluster
    }
}

extension JSONValue {
    /// An object as its author would write it for any project: without a namespace, a status, and the metadata that
    /// servers and clients add.
    public var portable: JSONValue {
        var json: JSONValue = [:]
        for field in ["apiVersion", "kind", "spec"] { json[field] = self[field] }
        json["metadata", "name"] = self["metadata", "name"]
        for field in ["labels", "annotations"] {
            var entries = self["metadata", field]?.stringMap ?? [:]
            entries["kubectl.kubernetes.io/last-applied-configuration"] = nil
            entries[Sharing.annotation] = nil
            entries[LastChange.annotation] = nil
            if !entries.isEmpty { json["metadata", field] = JSONValue(entries) }
        }
        return json
    }
}
