import CorbelAPI
import Revisions

/// Requests the runs of Helm that a cluster's charts need, and collects their results.
///
/// A chart sees the CustomResourceDefinitions of everything before it, as it would in a cluster. So its runs are
/// requested together, but only when the objects of the earlier charts are known.
struct ChartRendering {
    let input: ResolutionInput
    private let kubernetesVersion: String
    private var apiVersions: Set<String>
    /// Whether the objects of a chart are missing, so that no later one can be rendered.
    private var isBlocked = false
    /// Everything that has been rendered, in order.
    private(set) var sources: [(source: ObjectSource, layer: LayerSource)] = []
    /// The cluster-scoped kinds: those of Kubernetes, and those that the objects so far define.
    private(set) var clusterScoped = BuiltInKinds.clusterScoped
    private(set) var requests: [ResolutionRequest] = []
    private(set) var problems = ProblemList()
    private(set) var warnings: [Finding] = []

    init(input: ResolutionInput, kubernetesVersion: String) {
        self.input = input
        self.kubernetesVersion = kubernetesVersion
        apiVersions = Set(BuiltInKinds.apiVersions(ofKubernetes: kubernetesVersion))
    }

    /// Returns the objects of a chart; `nil` if they are not known yet, or if Helm has failed.
    ///
    /// - Parameter values: The values of the layer.
    mutating func render(_ chart: PackChart, of layer: LayerSource, values: Expansion) -> ObjectSource? {
        guard !isBlocked else { return nil }
        let settings = PackSettings(values: values.masked)
        let own = values.at([chart.section.rawValue, chart.name])
        var request = ChartRequest(
            archive: chart.archive, releaseName: settings.releaseName(of: chart.name, in: layer.pack?.packName ?? ""),
            namespace: settings.namespace ?? "default", kubernetesVersion: kubernetesVersion,
            apiVersions: apiVersions.sorted(), values: own.real)
        let release = release(of: chart, request, in: layer)
        request.revision = release?.revision ?? 1
        var source = ObjectSource(title: "chart \(chart.name)", field: layer.valuesField, objects: [], request: request)
        source.release = release
        source.visibleSources = chart.inputs.contains(.lookup) ? sources.count : nil
        var (second, neutral, altered) = (request, request, request)
        (second.run, neutral.values, altered.values) = ("check", own.neutral, own.altered)
        let first = run(request, of: source)
        source.isSensitive = own.isSensitive || first?.hasFoundSecrets == true
        let neutralRun = source.isSensitive ? run(neutral, of: source, showing: .neutral) : nil
        source.neutralFailure = neutralRun?.failure ?? ""
        let objects = objects(of: first, for: source, in: layer)
        source.repeated = self.objects(of: run(second, of: source), for: source, in: layer)
        source.altered = neutralRun?.objects
        guard let first, let objects else {
            isBlocked = true
            return nil
        }
        source.objects = objects
        // A chart may check the length of a value, or split it.
        if !source.differsOnlyInStrings { source.altered = run(altered, of: source, showing: .altered)?.objects }
        warnings += first.warnings.map { layer.warning(.uncheckedSchema, "chart \(chart.name): \($0)") }
        // The name in a query may come from a sensitive value.
        let missed = (neutralRun ?? first).missed.filter { query in !objects.contains(where: query.names) }
        if !missed.isEmpty {
            let list = missed.prefix(5).map(\.description).joined(separator: ", ")
            let message =
                "chart \(chart.name) calls lookup, and finds nothing for \(list): "
                + "it sees the objects of earlier layers and its own, but not those that only the site has"
            warnings.append(layer.warning(.lookupFindsNothing, message))
        }
        add(source, of: layer)
        return source
    }

    /// Returns what a chart is told in `.Release`; `nil` if it does not ask.
    ///
    /// A chart is upgraded when its input changes. With its first input it is installed again, so that a revert leads
    /// to the same objects as before.
    private func release(of chart: PackChart, _ request: ChartRequest, in layer: LayerSource) -> RevisionLayer.Release?
    {
        let values = request.values.encodedText
        let counts = chart.inputs.contains(.revision) || values.contains(".Release.Revision")
        guard counts || chart.inputs.contains(.isUpgrade) else { return nil }
        let fingerprints = Fingerprints(of: input.cluster, hubKey: input.fingerprintKey) { name in
            input.secrets.first { $0.name == name }
        }
        let digest = fingerprints.digest(
            of: "\(chart.archive.digest) \(request.releaseName) \(request.namespace) \(values)")
        let running = input.running?.layers.first { $0.name == layer.layer.name }
        let last = running?.releases.first { $0.chart == chart.name }
        var release = RevisionLayer.Release()
        release.chart = chart.name
        release.input = String(digest.prefix(24))
        if let last, last.input == release.input { return last }
        release.firstInput = last?.firstInput ?? (running == nil ? release.input : "")
        release.revision = release.input == release.firstInput ? 1 : counts ? (last?.revision ?? 1) + 1 : 2
        return release
    }

    /// Returns the objects of a run, and reports its failure.
    mutating func objects(of run: ChartRun?, for source: ObjectSource, in layer: LayerSource) -> [Unstructured]? {
        guard let message = run?.failure else { return run?.objects }
        var source = source
        if run?.hasFoundSecrets == true { source.isSensitive = true }
        problems.append(layer.problem(.chartFailed, path: source.title, source.publicPart(ofFailure: message)))
        return nil
    }

    /// Returns the result of a request, or makes the request.
    mutating func result(of request: ResolutionRequest) -> ResolutionResult? {
        if input.results[request] == nil { requests.append(request) }
        return input.results[request]
    }

    /// Makes the objects of a chart or a manifest known to the charts after it.
    mutating func add(_ source: ObjectSource, of layer: LayerSource) {
        sources.append((source, layer))
        define(source.objects)
        for object in source.objects where object.kind == "APIService" {
            apiVersions.insert(
                "\(object.spec["group"]?.stringValue ?? "")/\(object.spec["version"]?.stringValue ?? "")")
        }
    }

    /// Records the kinds that CustomResourceDefinitions among the objects define.
    private mutating func define(_ objects: [Unstructured]) {
        for object in objects where object.hasKind(CustomResourceDefinition.groupKind) {
            guard let group = object.spec["group"]?.stringValue, let kind = object.spec["names", "kind"]?.stringValue
            else { continue }
            if object.spec["scope"] == "Cluster" { clusterScoped.insert(GroupKind(group, kind)) }
            for version in object.spec["versions"]?.arrayValue ?? [] where version["served"] != false {
                let apiVersion = "\(group)/\(version["name"]?.stringValue ?? "")"
                apiVersions.formUnion([apiVersion, "\(apiVersion)/\(kind)"])
            }
        }
    }
}
