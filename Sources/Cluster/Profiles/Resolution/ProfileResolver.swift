public import CorbelAPI
public import Revisions
public import YAML

/// Resolves profiles to revisions, and validates single profiles. Pure: the same input always has the same result.
public struct ProfileResolver: RevisionResolver {
    /// Parses a text of a layer or a pack.
    public typealias Parser = @Sendable (String) throws(YAMLError) -> MacroTemplate

    /// The maximum number of warnings, which plans store.
    private static let warningLimit = 100

    private let parse: Parser

    /// - Parameter parse: Parses the texts. Clusters share most of them, so a caching parser saves most of the
    ///   time.
    public init(parse: @escaping Parser = MacroTemplate.init(parsing:)) { self.parse = parse }

    /// Resolves the profiles of a cluster to a revision, or reports all problems of the first phase that fails. Later
    /// phases would report only follow-on errors. Requests are made only while there are no problems.
    ///
    /// If the cluster is more than one update away from its Kubernetes version, the revision is that of the next step.
    public func resolve(_ input: ResolutionInput) -> Resolution {
        let edits = input.cluster.revertedEdits
        var kept = input
        kept.profiles = input.profiles.map(edits.undone(in:))
        let resolution = UpgradeRoute(kept, parse: parse)?.resolution(by: resolveStep) ?? resolveStep(kept)
        guard !edits.isEmpty, case .resolved(var resolved) = resolution else { return resolution }
        resolved.warnings = Composition.select(input).profiles.compactMap(edits.warning(about:)) + resolved.warnings
        return .resolved(resolved)
    }

    private func resolveStep(_ input: ResolutionInput) -> Resolution {
        let (profiles, notFound) = Composition.select(input)
        if !notFound.isEmpty { return Self.invalid(notFound) }
        var patternSteps = Pattern.stepLimit
        var structural: [ProfileProblem] = []
        for profile in profiles {
            var validation = ProfileValidation(profile, parse: parse)
            structural += validation.run(patternSteps: &patternSteps)
        }
        structural += Composition.check(profiles)
        if !structural.isEmpty { return Self.invalid(structural) }

        var variables = VariableResolution(input, patternSteps: patternSteps)
        var loading = LayerLoading(input, parse: parse)
        variables.checkNames(against: profiles)
        var layers: [LayerSource] = []
        for (index, profile) in profiles.enumerated() {
            var source = ProfileSource(profile)
            source.variables = variables.values(for: profile)
            layers += loading.layers(
                of: profile, as: source, overrides: input.cluster.profiles[index].overrides,
                in: "spec.profiles[\(index)].layers")
        }
        let metricsServer = MetricsServer(for: layers, parse: parse)
        layers = Composition.inOrder(layers) + [metricsServer.layer].compactMap(\.self)
        let continuity =
            input.running.map {
                ContinuityChecks.problems(from: $0, newestKubernetes: input.newestKubernetes, to: layers)
            } ?? []
        let pools = input.cluster.pools.indices.compactMap { loading.pool(at: $0, of: input.cluster, over: layers) }
        let problems =
            variables.problems.listed + loading.problems + Composition.checkKubernetes(in: layers) + continuity
        if !loading.problems.isEmpty { return Self.invalid(problems) }
        let dependencies = PackDependencies(of: layers, running: input.running)
        var known = problems + dependencies.problems + metricsServer.problems
        if input.cluster.isFIPS { known += FIPSChecks.problems(of: layers, metricsServer: metricsServer) }
        if !loading.requests.isEmpty { return known.isEmpty ? .pending(loading.requests) : Self.invalid(known) }

        var rendering = RevisionRendering(input: input, profiles: profiles.map(ProfileSource.init), layers: layers)
        var resolved = rendering.render(variables: variables.recorded, pools: pools)
        if metricsServer.layer != nil, rendering.hasEarlierMetricsAPI {
            // Only the rendered objects show that a layer of another name takes the place of metrics-server.
            layers.removeLast()
            rendering = RevisionRendering(input: input, profiles: profiles.map(ProfileSource.init), layers: layers)
            resolved = rendering.render(variables: variables.recorded, pools: pools)
        }
        let all = known + rendering.problems
        guard all.isEmpty else { return Self.invalid(all) }
        guard rendering.requests.isEmpty else { return .pending(rendering.requests) }
        resolved.warnings = Array((dependencies.warnings + resolved.warnings).prefix(Self.warningLimit))
        let oversized = RevisionSize.problems(of: resolved.spec)
        return oversized.isEmpty ? .resolved(resolved) : Self.invalid(oversized)
    }

    private static func invalid(_ problems: [ProfileProblem]) -> Resolution { .invalid(ProblemList(problems).listed) }

    /// Returns `options.system.uri` from the values of an OS pack, with its macros unresolved; `nil` if
    /// it has none, or the values are invalid.
    ///
    /// - Parameter key: `arm64Uri` for the image of ARM64 hosts.
    public static func systemImage(of pack: Pack, key: String = "uri") -> String? {
        let values = try? PaletteValues.structured(try MacroTemplate(parsing: pack.values).singleObject(), of: .os)
        return values?["options", "system", key]?.stringValue
    }

    /// Returns the problems of a profile that do not depend on a cluster, for admission. The API server reports their
    /// ``ProfileProblem/fieldError``.
    public static func validate(_ profile: ClusterProfile) -> [ProfileProblem] {
        var validation = ProfileValidation(profile, parse: MacroTemplate.init(parsing:))
        var patternSteps = Pattern.stepLimit
        return validation.run(patternSteps: &patternSteps)
    }
}
