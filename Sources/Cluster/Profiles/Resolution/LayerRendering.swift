import CorbelAPI
import Distributions
import Revisions
import YAML

/// Renders the objects of a cluster's layers, from their charts and manifests.
struct LayerRendering {
    /// The values of the operating-system and Kubernetes layers that hosts need as they are.
    private static let hostValues = ["cluster", "options", "stages"]

    private let input: ResolutionInput
    private let layers: [LayerSource]
    private var charts: ChartRendering
    /// The sources of each layer that has been added.
    private var sources: [[ObjectSource]] = []
    private var ownProblems = ProblemList()
    private(set) var warnings: [Finding] = []
    /// The entries of the layers' Secrets, by layer and key.
    private(set) var layerSecrets: [String: [String: String]] = [:]

    var problems: [ProfileProblem] { charts.problems.listed + ownProblems.listed }
    var requests: [ResolutionRequest] { charts.requests }

    /// Whether a layer before the last one registers the Metrics API.
    var hasEarlierMetricsAPI: Bool {
        sources.dropLast().joined().contains { $0.objects.contains(where: MetricsServer.isAPI) }
    }

    init(input: ResolutionInput, layers: [LayerSource], kubernetesVersion: String) {
        self.input = input
        self.layers = layers
        charts = ChartRendering(input: input, kubernetesVersion: kubernetesVersion)
    }

    /// Collects the objects of the next layer. This is repeated until all results are there, so it does little.
    ///
    /// - Parameter values: The layer's values; `nil` skips its charts.
    mutating func addLayer(values: Expansion?, macros: inout MacroExpander) {
        let (index, layer) = (sources.count, layers[sources.count])
        var found: [ObjectSource] = []
        for chart in layer.charts {
            if let values, let source = charts.render(chart, of: layer, values: values) { found.append(source) }
        }
        for manifest in layer.manifests {
            for document in manifest.documents where !document.value.isNull {
                let title = "\(manifest.name), line \(document.line)"
                let tree = macros.expand(document.value, at: .init(layer: index, text: title, field: manifest.field))
                let objects = ObjectSource.flattened([Unstructured(json: tree.real)])
                var source = ObjectSource(title: title, field: manifest.field, objects: objects)
                source.altered = ObjectSource.flattened([Unstructured(json: tree.masked)])
                source.isSensitive = tree.isSensitive
                charts.add(source, of: layer)
                found.append(source)
            }
        }
        sources.append(found)
    }

    /// Puts the objects into the layers, and removes secret values from objects and values.
    ///
    /// - Parameter readers: For each layer, the layers whose macros refer to its values.
    mutating func complete(_ rendered: inout [RevisionLayer], readers: [Set<Int>]) {
        var placement = ObjectPlacement(layers: layers, clusterScoped: charts.clusterScoped)
        var secrets = layers.map { LayerSecrets(of: $0, input: input) }
        for index in layers.indices {
            let settings = PackSettings(values: rendered[index].values)
            for var source in sources[index] {
                secrets[index].conceal(&source, charts: &charts)
                // Otherwise the objects may still have secret values, which further problems would quote.
                guard secrets[index].problems.isEmpty, requests.isEmpty else { continue }
                if source.request != nil { checkMacros(in: source, of: layers[index]) }
                placement.add(source, to: index, namespace: source.request?.namespace ?? settings.namespace)
            }
            if !sources[index].isEmpty { placement.addNamespaces(of: settings, to: index) }
        }
        for index in layers.indices {
            rendered[index].manifests = placement.objects[index]
            rendered[index].releases = sources[index].compactMap(\.release)
            let images = LayerImages(of: rendered[index], ofPack: Self.images(of: layers[index].pack, among: rendered))
            rendered[index].images = images.names
            rendered[index].resources = layers[index].pack?.resources
            warnings += images.warnings.map { layers[index].warning(.imageList, $0) }
            rendered[index].secretKeys = secrets[index].entries.keys.sorted()
            if !secrets[index].entries.isEmpty { layerSecrets[rendered[index].name] = secrets[index].entries }
            Self.maskValues(of: &rendered[index], own: secrets[index], readers: readers[index].map { secrets[$0] })
            let isSensitive = sources[index].contains { $0.request != nil && $0.isSensitive }
            secrets[index].reportKeptValues(of: rendered[index], hasSensitiveValues: isSensitive)
        }
        ownProblems.append(contentsOf: secrets.flatMap(\.problems.listed) + placement.problems.listed)
        warnings += charts.warnings + secrets.flatMap(\.warnings) + placement.warnings
    }

    /// Returns the images that a pack needs from a registry. For a pack that brings Kubernetes, they depend on the
    /// values of the Kubernetes layer.
    private static func images(of pack: Pack?, among layers: [RevisionLayer]) -> [String] {
        guard let pack else { return [] }
        var images = pack.images
        if pack.layer == .os || pack.layer == .k8s, let kubernetes = layers.first(where: { $0.type == .k8s }),
            let distribution = Distributions.ofPack(kubernetes.pack ?? "")
        {
            images = distribution.containerImages(defaults: images, values: kubernetes.values)
        }
        let included = Set(pack.includedImages)
        return images.filter { !included.contains($0) }
    }

    /// Replaces the values that end up in Secrets by their fingerprints, with which a plan still sees them change.
    private static func maskValues(of layer: inout RevisionLayer, own: LayerSecrets, readers: [LayerSecrets]) {
        var words = own.words
        for reader in readers { words.formUnion(reader.words) }
        let values = layer.values
        var masked = values.mappingScalars { value in
            words.contains(value) ? .string(SecretPlaceholder.text(for: own.key(for: value.encodedText))) : value
        }
        if layer.type == .os || layer.type == .k8s {
            for key in hostValues { masked[key] = values[key] }
        }
        if let password = masked[ProviderCredentials.key, "password"], password != "", !password.isNull,
            password.stringValue?.hasPlaceholder != true
        {
            masked[ProviderCredentials.key, "password"] = .string(
                SecretPlaceholder.text(for: own.key(for: password.encodedText)))
        }
        layer.values = masked
        // The text may also have a password in a comment, or one that this cluster overrides.
        if masked != values || !own.entries.isEmpty { layer.valuesText = "" }
    }

    /// Rejects macros in a chart's templates or defaults, which would reach the cluster as text.
    private mutating func checkMacros(in source: ObjectSource, of layer: LayerSource) {
        for object in source.objects where !object.hasKind(CustomResourceDefinition.groupKind) {
            for path in object.json.paths(where: { MacroText.containsMacro($0) && !$0.hasPlaceholder }) {
                let message =
                    "\(object.key): \(path): the chart itself contains a macro, which is not expanded: set that value "
                    + "in the values of the layer"
                ownProblems.append(layer.problem(.unknownMacro, path: source.title, message))
            }
        }
    }
}
