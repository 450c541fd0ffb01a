import CorbelAPI
import Revisions

/// Requests the runs of Helm that a cluster's charts need, and collects their results.
///
/// A chart sees the CustomResourceDefinitions of everything before it, as it would in a cluster. So its runs are
/// requested together, but only when the objects of the earlier charts are known.
struct ChartRendering {
    private let results: [ResolutionRequest: ResolutionResult]
    private let kubernetesVersion: String
    private var apiVersions: Set<String>
    /// Whether the objects of a chart are missing, so that no later one can be rendered.
    private var isBlocked = false
    /// The cluster-scoped kinds: those of Kubernetes, and those that the objects so far define.
    private(set) var clusterScoped = BuiltInKinds.clusterScoped
    private(set) var requests: [ResolutionRequest] = []
    private(set) var problems = ProblemList()
    private(set) var warnings: [Finding] = []

    init(results: [ResolutionRequest: ResolutionResult], kubernetesVersion: String) {
        self.results = results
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
        let request = ChartRequest(
            archive: chart.archive, releaseName: settings.releaseName(of: chart.name, in: layer.pack?.packName ?? ""),
            namespace: settings.namespace ?? "default", kubernetesVersion: kubernetesVersion,
            apiVersions: apiVersions.sorted(), values: own.real)
        var source = ObjectSource(title: "chart \(chart.name)", field: layer.valuesField, objects: [], request: request)
        var (second, neutral, altered) = (request, request, request)
        (second.run, neutral.values, altered.values) = ("check", own.neutral, own.altered)
        source.isSensitive = own.isSensitive
        if own.isSensitive, case .failure(let message)? = results[.chart(neutral)] { source.neutralFailure = message }
        let objects = result(of: request, for: source, in: layer)
        source.repeated = result(of: second, for: source, in: layer)
        if own.isSensitive { source.altered = result(of: neutral, for: nil, in: layer) }
        guard let objects else {
            isBlocked = true
            return nil
        }
        source.objects = objects
        // A chart may check the length of a value, or split it.
        if !source.differsOnlyInStrings { source.altered = result(of: altered, for: nil, in: layer) }
        if case .objects(_, let messages)? = results[.chart(request)] {
            warnings += messages.map { layer.warning(.uncheckedSchema, "chart \(chart.name): \($0)") }
        }
        define(objects)
        return source
    }

    /// Returns the objects of a run, or requests it.
    ///
    /// - Parameter source: What a failure is reported for; `nil` to report none.
    mutating func result(
        of request: ChartRequest, for source: ObjectSource?, in layer: LayerSource
    ) -> [Unstructured]? {
        switch results[.chart(request)] {
        case .objects(let objects, _)?: return ObjectSource.flattened(objects)
        case .failure(let message)?, .text(let message)?:
            guard let source else { return nil }
            problems.append(layer.problem(.chartFailed, path: source.title, source.publicPart(ofFailure: message)))
        case nil: requests.append(.chart(request))
        }
        return nil
    }

    /// Records the kinds that CustomResourceDefinitions among the objects define.
    mutating func define(_ objects: [Unstructured]) {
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
