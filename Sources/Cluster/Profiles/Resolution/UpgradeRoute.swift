import CorbelAPI
import Digests
import Distributions
import ObjectChecks
import Revisions

/// The updates through which a running cluster reaches a later minor version of Kubernetes.
///
/// Each step is the cluster's own spec with another Kubernetes pack, so the first step also brings the new OS image
/// and its agent. The route from any step is the rest of the route from the start, which lets one approval cover it.
struct UpgradeRoute {
    private struct Stop {
        var pack: Pack
        /// The patch release of etcd that has to run before the next stop.
        var etcd: SemanticVersion?

        var title: String { etcd.map { "etcd \($0)" } ?? "Kubernetes \(pack.version.withoutBuildNumber)" }
    }

    private let input: ResolutionInput
    private let profiles: [ClusterProfile]
    private let source: LayerSource
    private let etcdValue: [String]?
    private var stops: [Stop] = []
    /// The series between the running one and the target, such as `1.33`, of which the project has no pack.
    private var missing: [String] = []

    /// Returns `nil` unless the cluster's spec asks for a later minor version of the distribution that it runs.
    init?(_ input: ResolutionInput, parse: @escaping ProfileResolver.Parser) {
        let profiles = Composition.select(input).0
        guard let running = input.running, let from = SemanticVersion(running.kubernetesVersion),
            profiles.count == input.cluster.profiles.count,
            let index = profiles.firstIndex(where: { $0.layers.contains { $0.type == .k8s } }),
            let reference = profiles[index].layers.first(where: { $0.type == .k8s })?.pack,
            reference.name == running.layer(.k8s)?.pack, let to = SemanticVersion(reference.version),
            to.major == from.major, (1...50).contains(to.minor - from.minor)
        else { return nil }
        var loading = LayerLoading(input, parse: parse)
        let layers = loading.layers(
            of: profiles[index], as: ProfileSource(profiles[index]), overrides: input.cluster.profiles[index].overrides,
            in: "")
        guard let source = layers.first(where: { $0.layer.type == .k8s }), let target = source.pack else { return nil }
        self.input = input
        self.profiles = profiles
        self.source = source
        etcdValue = Distributions.ofPack(reference.name)?.etcdVersionValue
        for series in (from.minor + 1..<to.minor).map({ "\(to.major).\($0)" }) {
            if let pack = input.packs.newest(reference.name, in: series) {
                stops.append(Stop(pack: pack))
            } else {
                missing.append(series)
            }
        }
        stops.append(Stop(pack: target))
        addEtcdStops(from: running)
    }

    /// Whoever sets etcd's version in the values also chooses its steps.
    private mutating func addEtcdStops(from running: ClusterRevision) {
        let layer = running.layer(.k8s)
        guard let etcdValue, source.values[path: etcdValue] == nil,
            let pack = input.packs.first(where: { $0.packName == layer?.pack && $0.version == layer?.packVersion })
        else { return }
        let tag = running.kubernetesValues[path: etcdValue]?.stringValue ?? ""
        var previous = Stop(pack: pack, etcd: SemanticVersion(firstIn: tag))
        stops = stops.flatMap { stop -> [Stop] in
            defer { previous = stop }
            guard let from = previous.etcd ?? previous.pack.etcdVersion, let to = stop.pack.etcdVersion,
                let least = KubernetesRelease.etcdPrerequisites[to.series].flatMap({ SemanticVersion($0) }),
                from.series == least.series, from < least
            else { return [stop] }
            return [Stop(pack: previous.pack, etcd: least), stop]
        }
    }

    /// Returns the content of the first step, if every step is valid.
    ///
    /// - Parameter resolve: Resolves a cluster that is at most one minor version behind.
    func resolution(by resolve: (ResolutionInput) -> Resolution) -> Resolution {
        guard missing.isEmpty else { return .invalid([missingPacks]) }
        var contents: [ResolvedRevision] = []
        var revisions: [ClusterRevision] = []
        for (index, stop) in stops.enumerated() {
            let resolution = self.resolution(ofStep: index, by: resolve)
            guard case .resolved(let resolved) = resolution else {
                guard case .invalid(let problems) = resolution, stops.count > 1 else { return resolution }
                return .invalid(problems.map { naming(stop, in: $0) })
            }
            var revision = ClusterRevision(json: ["spec": resolved.spec])
            revision.namespace = input.cluster.namespace
            // The first step gets the checks of any update.
            let findings = revisions.last.map { ObjectCheck(from: $0, to: revision).result(after: []).findings } ?? []
            let refusals = findings.filter { $0.severity == .blocks }.map {
                naming(
                    stop, in: ProfileProblem(.invalidManifest, field: "spec.profiles", "\($0.message); \($0.remedy)"))
            }
            guard refusals.isEmpty else { return .invalid(refusals) }
            contents.append(resolved)
            revisions.append(revision)
        }
        var first = contents[0]
        first.steps = steps(to: revisions)
        guard first.steps.count > 1, let index = revisions[0].layers.firstIndex(where: { $0.type == .k8s }) else {
            return .resolved(first)
        }
        // An approval names a revision, so that has to name what follows. A new field would need a newer agent.
        let later = JSONValue.array(first.steps.dropFirst().map { $0.json })
        revisions[0].layers[index].valuesText += "\n# Later steps: \(SHA256Digest.prefixed(of: later.encoded))\n"
        first.spec = revisions[0].spec
        return .resolved(first)
    }

    /// A layer whose new pack does not support a step's Kubernetes yet keeps the one that it runs.
    private func resolution(ofStep index: Int, by resolve: (ResolutionInput) -> Resolution) -> Resolution {
        var step = input(ofStep: index)
        let resolution = resolve(step)
        guard index < stops.count - 1, case .invalid(let problems) = resolution else { return resolution }
        for layer in input.running?.layers ?? [] where layer.type > .k8s {
            guard let version = layer.packVersion, problems.contains(where: { $0.layer == layer.name }) else {
                continue
            }
            step.setPackVersion(version, ofLayer: layer.name)
        }
        let held = resolve(step)
        return held.problems.isEmpty ? held : resolution
    }

    private func input(ofStep index: Int) -> ResolutionInput {
        var step = input
        step.setPackVersion(stops[index].pack.version, ofLayer: source.layer.name)
        if index > 0 {
            step.running?.kubernetesVersion = stops[index - 1].pack.version.withoutBuildNumber
            step.newestKubernetes = nil
        }
        guard let etcd = stops[index].etcd, let etcdValue,
            let position = profiles.firstIndex(where: { $0.profileName == source.profile.name })
        else { return step }
        var values: JSONValue = [:]
        values[path: etcdValue] = .string("\(etcd)-0")
        var own = LayerOverride()
        own.name = source.layer.name
        own.values = values.encodedText
        step.cluster.profiles[position].overrides.append(own)
        return step
    }

    private func steps(to revisions: [ClusterRevision]) -> [PlanRecord.Step] {
        let references = profiles.flatMap { $0.layers }.compactMap { $0.pack }
        let packs = input.packs.filter { pack in
            references.contains { $0.name == pack.packName && $0.version == pack.version }
        }
        var common = SHA256Digest()
        for spec in profiles.map({ $0.spec }) + packs.sorted(by: { $0.name < $1.name }).map({ $0.spec }) {
            common.update(spec.encoded)
        }
        for reference in input.cluster.profiles { common.update(reference.json.encoded) }
        return zip(stops, revisions).map { stop, revision in
            var digest = common
            // A tag may move.
            digest.update(JSONValue(revision.allImages + revision.containerImages).encoded)
            digest.update(stop.pack.spec.encoded + Array(stop.title.utf8))
            var step = PlanRecord.Step()
            step.title = stop.title
            step.digest = digest.prefixed
            return step
        }
    }

    private func naming(_ stop: Stop, in problem: ProfileProblem) -> ProfileProblem {
        var named = problem
        named.message = "at the step to \(stop.title): \(problem.message)"
        return named
    }

    private var missingPacks: ProfileProblem {
        let pack = source.pack?.packName ?? ""
        let command =
            pack == Distributions.default.packName
            ? "corbel profile upgrade \(source.profile.name)" : "corbel image kubernetes"
        return source.problem(
            .kubernetesMinorSkipped, value: source.pack.map { .string($0.version) }, field: source.packField,
            "Kubernetes must be upgraded one minor version at a time: the cluster runs "
                + "\(input.running?.kubernetesVersion ?? ""), and the project has no pack \(pack) for "
                + "\(missing.joined(separator: ", ")); `\(command)` builds the images")
    }
}

extension ResolutionInput {
    fileprivate mutating func setPackVersion(_ version: String, ofLayer name: String) {
        for index in profiles.indices {
            guard let position = profiles[index].layers.firstIndex(where: { $0.name == name }) else { continue }
            profiles[index].layers[position].pack?.version = version
        }
    }
}
