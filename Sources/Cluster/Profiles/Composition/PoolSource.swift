import CorbelAPI
import Distributions
import Revisions

/// The layers of a cluster with the values of one pool, and the rules for what may differ between pools.
struct PoolSource {
    private static let image = ["options", "system", "uri"]
    private static let arm64Image = ["options", "system", "arm64Uri"]

    let pool: HostPool
    /// The cluster's field that has the pool's values.
    let field: String
    var layers: [LayerSource]

    /// Returns the values that configure nothing but the host that gets them.
    private func allowedPaths(in type: LayerType) -> [[String]] {
        type == .os ? [Self.image, Self.arm64Image, ["stages"]] : kubeletPaths + [["stages"]]
    }

    private var kubeletPaths: [[String]] {
        let pack = layers.first { $0.layer.type == .k8s }?.layer.pack?.name ?? ""
        let documents = pool.role == .worker ? ["joinConfiguration"] : ["initConfiguration", "joinConfiguration"]
        let paths: [[String]] =
            switch Distribution(rawValue: Distributions.ofPack(pack)?.name ?? "") ?? .kubeadm {
            case .kubeadm: [["kubeletConfiguration"]] + documents.map { [$0, "nodeRegistration", "kubeletExtraArgs"] }
            case .k3s, .rke2: [["kubelet-arg"]]
            case .canonical: [["extra-node-kubelet-args"]]
            }
        return paths.map { ["cluster", "config"] + $0 }
    }

    /// Merges the pool's values over those of a layer, and returns a problem for each that a pool cannot have.
    mutating func merge(_ changes: JSONValue, into index: Int) -> [ProfileProblem] {
        let shared = layers[index]
        var values = shared.values.mergingLayerValues(changes)
        // A step for a driver must not take away the steps that all hosts need.
        for (name, steps) in changes["stages"]?.objectValue ?? [:] {
            guard let earlier = shared.values["stages", name]?.arrayValue, let own = steps.arrayValue else { continue }
            values["stages", name] = .array(earlier + own)
        }
        // Otherwise the pool's ARM64 hosts would silently keep the cluster's image.
        if changes[path: Self.image] != nil, changes[path: Self.arm64Image] == nil {
            values[path: Self.arm64Image] = nil
        }
        layers[index].values = values
        let allowed = allowedPaths(in: shared.layer.type)
        let list = allowed.map { $0.joined(separator: ".") }.joined(separator: ", ")
        return Self.paths(in: changes, outside: allowed).prefix(10).map {
            problem(at: $0, "cannot differ between pools; in the layer \(shared.layer.name), a pool can set \(list)")
        }
    }

    private static func paths(in tree: JSONValue, at path: [String] = [], outside allowed: [[String]]) -> [[String]] {
        if allowed.contains(path) { return [] }
        guard let members = tree.objectValue, allowed.contains(where: { $0.starts(with: path) }) else { return [path] }
        return members.flatMap { paths(in: $0.value, at: path + [$0.key], outside: allowed) }
    }

    /// Returns the pool's entry in a revision; `nil` if it has the same values as the cluster.
    ///
    /// Only what a pool may set is taken from `rendered`, so no macro carries its values into another setting.
    func entry(from rendered: ClusterRevision, in content: ClusterRevision) -> RevisionPool? {
        func values(of type: LayerType) -> JSONValue {
            var values = content.layer(type)?.values ?? [:]
            for path in allowedPaths(in: type) {
                let own = rendered.layer(type)?.values[path: path]
                if own != values[path: path] { values[path: path] = own }
            }
            return values
        }
        var entry = RevisionPool()
        entry.name = pool.role == .worker ? pool.name : nil
        entry.osValues = values(of: .os)
        entry.kubernetesValues = values(of: .k8s)
        if rendered.osImage != content.osImage {
            let name = rendered.osImage.prefix { $0 != "@" }
            entry.osVersion = name.split { $0 == "/" || $0 == ":" }.last.map { String($0) }
        }
        return entry.osValues == content.osValues && entry.kubernetesValues == content.kubernetesValues ? nil : entry
    }

    /// Returns where the pool's rendered values do not fit the rest of the cluster.
    func problems(in content: ClusterRevision, after running: ClusterRevision?) -> [ProfileProblem] {
        let own = content.forPool(pool.id)
        var problems: [ProfileProblem] = []
        if own.isAgentMode != content.isAgentMode {
            let message = "must be \(AgentMode.systemURI) in all pools or in none: agent mode is for a whole cluster"
            problems.append(problem(at: Self.image, value: .string(own.osImage), message))
        }
        if let before = running?.forPool(pool.id), own.kubernetesImage == nil, own.osImage != content.osImage,
            before.kubernetesVersion != own.kubernetesVersion, before.osImage == own.osImage
        {
            let message = "contains Kubernetes \(before.kubernetesVersion): name an image with \(own.kubernetesVersion)"
            problems.append(problem(at: Self.image, value: .string(own.osImage), message))
        }
        for path in kubeletPaths {
            let dns = Self.dnsSettings(in: own.kubernetesValues[path: path])
            guard dns != Self.dnsSettings(in: content.kubernetesValues[path: path]) else { continue }
            let message = "clusterDNS and clusterDomain cannot differ between pools: use those of the layer"
            problems.append(problem(at: path, value: .array(dns), message))
        }
        return problems
    }

    /// Finds the DNS settings in kubelet's configuration, or in any notation of its arguments.
    private static func dnsSettings(in settings: JSONValue?) -> [JSONValue] {
        guard let settings else { return [] }
        let names = ["clusterDNS", "clusterDomain", "cluster-dns", "cluster-domain"]
        func isDNS(_ text: String) -> Bool { names.contains { text.contains($0) } }
        if let members = settings.objectValue { return members.compactMap { isDNS($0.key) ? $0.value : nil } }
        return (settings.arrayValue ?? [settings]).filter { isDNS($0.encodedText) }
    }

    /// Returns a problem of the merged layers as one of the pool, since the profile alone does not have it.
    func attributing(_ problem: ProfileProblem) -> ProfileProblem {
        let path = ["pool \(pool.name)", problem.path].compactMap(\.self).joined(separator: ", ")
        return ProfileProblem(
            problem.reason, layer: problem.layer, path: path, value: problem.value, field: field, problem.message)
    }

    private func problem(at path: [String], value: JSONValue? = nil, _ message: String) -> ProfileProblem {
        attributing(
            ProfileProblem(.invalidValue, path: path.joined(separator: "."), value: value, field: field, message))
    }
}
