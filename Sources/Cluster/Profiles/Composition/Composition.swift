import CorbelAPI
import Revisions

/// Checks whether profiles can be combined, and sorts their layers into the order of installation.
enum Composition {
    /// Returns the profiles that the cluster names, in its order.
    static func select(_ input: ResolutionInput) -> (profiles: [ClusterProfile], problems: [ProfileProblem]) {
        var profiles: [ClusterProfile] = []
        var problems: [ProfileProblem] = []
        for (index, reference) in input.cluster.profiles.enumerated() {
            let named = input.profiles.filter { $0.profileName == reference.name || $0.name == reference.name }
            if let profile = reference.profile(among: named) {
                profiles.append(profile)
                continue
            }
            let versions = Set(named.map(\.version)).sorted().joined(separator: ", ")
            let known =
                versions.isEmpty
                ? "there is no profile with that name" : "the profile has no such version, only \(versions)"
            problems.append(
                ProfileProblem(
                    .profileNotFound, profile: "\(reference.name) \(reference.version)",
                    field: "spec.profiles[\(index)]", known))
        }
        return (profiles, problems)
    }

    /// Requires exactly one infra or full profile, any number of add-ons, and no duplicate layer names.
    static func check(_ profiles: [ClusterProfile]) -> [ProfileProblem] {
        let bases = profiles.filter { $0.type == .infra || $0.type == .full }
        var problems: [ProfileProblem] = []
        if bases.count != 1 {
            let names = bases.map { ProfileSource($0).title }.joined(separator: ", ")
            problems.append(
                ProfileProblem(
                    .composition, field: "spec.profiles",
                    "a cluster must have exactly one infra or full profile and any number of add-ons; "
                        + (bases.isEmpty ? "this one has none" : "this one has \(names)")))
        }
        return problems + duplicates(in: profiles)
    }

    private static func duplicates(in profiles: [ClusterProfile]) -> [ProfileProblem] {
        var names: [String: String] = [:]
        var problems: [ProfileProblem] = []
        for profile in profiles {
            let title = ProfileSource(profile).title
            for (index, layer) in profile.layers.enumerated() {
                let field = "spec.layers[\(index)]"
                if let other = names.updateValue(title, forKey: layer.name), other != title {
                    problems.append(
                        ProfileProblem(
                            .duplicateLayer, profile: title, layer: layer.name, value: .string(layer.name),
                            field: "\(field).name", "profile \(other) already has a layer with this name"))
                }
            }
        }
        return problems
    }

    /// Requires that the operating system contains the cluster's version of Kubernetes, if its pack lists
    /// `kubernetesVersions`. Otherwise the bootstrap of the first host would fail.
    static func checkKubernetes(in layers: [LayerSource]) -> [ProfileProblem] {
        guard let system = layers.first(where: { $0.layer.type == .os })?.pack, !system.kubernetesVersions.isEmpty,
            let source = layers.first(where: { $0.layer.type == .k8s }), let kubernetes = source.layer.pack,
            !system.kubernetesVersions.contains(kubernetes.version.withoutBuildNumber)
        else { return [] }
        let contained = system.kubernetesVersions.joined(separator: ", ")
        return [
            ProfileProblem(
                .kubernetesNotInImage, profile: source.profile.title, layer: source.layer.name,
                value: .string("\(kubernetes.name) \(kubernetes.version)"), field: "spec.layers[\(source.index)].pack",
                "the image of pack \(system.packName) \(system.version) contains only Kubernetes \(contained): use "
                    + "one of these versions, or another image")
        ]
    }

    /// Returns the infrastructure layers in their fixed order, followed by the add-ons by priority. Add-ons of equal
    /// priority keep the order in which the cluster and its profiles name them.
    static func inOrder(_ layers: [LayerSource]) -> [LayerSource] {
        layers.enumerated().sorted { left, right in
            let (one, other) = (left.element.layer, right.element.layer)
            if one.type != other.type { return one.type < other.type }
            if one.installPriority != other.installPriority { return one.installPriority < other.installPriority }
            return left.offset < right.offset
        }.map(\.element)
    }
}
