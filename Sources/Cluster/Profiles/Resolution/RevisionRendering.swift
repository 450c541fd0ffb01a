import CorbelAPI
import Distributions
import HostStateMachine
import Revisions

/// Renders the content of a revision from parsed and checked layers.
struct RevisionRendering {
    private let input: ResolutionInput
    private let profiles: [ProfileSource]
    private let layers: [LayerSource]
    private var evaluator: MacroEvaluator
    private var manifests = ManifestRendering()
    private var ownProblems = ProblemList()

    var problems: [ProfileProblem] { evaluator.problems.listed + manifests.problems.listed + ownProblems.listed }

    init(input: ResolutionInput, profiles: [ProfileSource], layers: [LayerSource]) {
        self.input = input
        self.profiles = profiles
        self.layers = layers
        evaluator = MacroEvaluator(layers: layers, system: Self.system(input, profiles, layers))
    }

    mutating func render(variables: [RevisionVariable]) -> ResolvedRevision {
        var rendered: [RevisionLayer] = []
        for index in layers.indices { rendered.append(layer(index)) }
        let kubernetes = layers.first { $0.layer.type == .k8s }?.layer.pack
        let distribution = kubernetes.flatMap { KubernetesPacks.distribution(ofPack: $0.name) } ?? .kubeadm
        // Every field that is set here is hashed. Empty lists are stored too.
        var content = ClusterRevision(json: [:])
        content.clusterName = input.cluster.name
        content.distribution = distribution
        content.kubernetesVersion = kubernetes?.version ?? ""
        content.profiles = profiles.map { RevisionProfile(name: $0.name, version: $0.version, type: $0.type) }
        content.layers = rendered
        content.variables = variables
        setOperatingSystem(of: &content, from: rendered)
        return ResolvedRevision(spec: content.spec, warnings: warnings)
    }

    /// Warns about sample packs with manifests, which lack the products that they are named after, such as a pod
    /// network. A sample that has only values works like the real pack.
    private var warnings: [Notice] {
        let samples = layers.compactMap(\.pack).filter {
            $0.annotation(Pack.sampleAnnotation) != nil && !$0.manifests.isEmpty
        }
        guard !samples.isEmpty else { return [] }
        let names = samples.map(\.packName).joined(separator: ", ")
        return [Notice(reason: "SamplePacks", message: "these packs are samples, not the real products: \(names)")]
    }

    private mutating func layer(_ index: Int) -> RevisionLayer {
        let source = layers[index]
        var layer = RevisionLayer(profile: source.profile.name, name: source.layer.name, type: source.layer.type)
        layer.pack = source.layer.pack?.name
        layer.packVersion = source.layer.pack?.version
        layer.installPriority = source.layer.installPriority
        layer.valuesText = source.layer.values
        layer.values = evaluator.evaluate(source.values, at: .init(layer: index, field: source.valuesField)).value
        checkStages(of: layer, at: index)
        checkSecrets(of: layer, at: index)
        checkInstallation(of: layer, at: index)
        layer.manifests = manifests.objects(of: source, at: index, with: &evaluator)
        layer.readyToProceed = source.layer.readyToProceed
        return layer
    }

    /// Rejects stages that hosts would skip.
    private mutating func checkStages(of layer: RevisionLayer, at index: Int) {
        guard let stages = layer.values["stages"] else { return }
        if layer.type == .k8s {
            let message = "hosts run only the stages of the operating-system layer: move them there"
            report(.invalidStage, index, path: "stages", value: nil, message)
        }
        guard layer.type == .os else { return }
        for error in StagePlan.problems(in: ["stages": stages]) {
            report(.invalidStage, index, path: error.field, value: error.value, error.detail)
        }
    }

    /// Rejects a configuration that every host would reject. Skipped if macros are unresolved, since
    /// values are then missing.
    private mutating func checkInstallation(of layer: RevisionLayer, at index: Int) {
        guard layer.type == .k8s, evaluator.problems.isEmpty,
            let installer = KubernetesPacks.installer(ofPack: layer.pack ?? "")
        else { return }
        let changes = input.running.map { installer.problems(changing: $0.kubernetesValues, to: layer.values) } ?? []
        for error in installer.problems(kubernetesVersion: layer.packVersion ?? "", values: layer.values) + changes {
            let path = String(error.field.trimmingPrefix("values."))
            report(.invalidConfiguration, index, path: path, value: error.value, error.detail)
        }
        guard let network = input.cluster.network, network.has(\.podCIDR) else { return }
        let text = network.podCIDR
        for range in text.split(separator: ",") {
            let allowed = installer.podPrefixes(isIPv6: range.contains(":"), values: layer.values)
            guard let prefix = range.split(separator: "/").last.flatMap({ Int($0) }), !allowed.contains(prefix) else {
                continue
            }
            ownProblems.append(
                ProfileProblem(
                    .invalidConfiguration, value: .string(text), field: "spec.network.podCIDR",
                    "must have a prefix length from /\(allowed.lowerBound) to /\(allowed.upperBound), of which each "
                        + "host gets a /\(allowed.upperBound)"))
        }
    }

    /// Rejects sensitive variables in the values that hosts use directly. Only manifests receive their values.
    private mutating func checkSecrets(of layer: RevisionLayer, at index: Int) {
        let (usedPath, remedy): ([String], String)
        switch layer.type {
        case .os: (usedPath, remedy) = (["stages"], "put the stages into the Secret of spec.userDataFrom instead")
        case .k8s:
            let file = "let the user data in the Secret of spec.userDataFrom write a file, and refer to that file here"
            (usedPath, remedy) = (["cluster", "config"], file)
        case .cni, .csi, .addon: return
        }
        let start = ValuePath(usedPath.map { .field($0) })
        for (path, variable) in SecretPlaceholder.occurrences(in: layer.values[path: usedPath] ?? [:], at: start)
        where !ownProblems.isFull {
            report(
                .sensitiveValue, index, path: path.description, value: .string("{{ .corbel.var.\(variable) }}"),
                "hosts do not receive the value of a sensitive variable: \(remedy)")
        }
    }

    private mutating func setOperatingSystem(of content: inout ClusterRevision, from rendered: [RevisionLayer]) {
        guard let index = layers.firstIndex(where: { $0.layer.type == .os }), let pack = layers[index].layer.pack else {
            return
        }
        let path = ["options", "system", "uri"]
        let uri = rendered[index].values[path: path]
        let image = uri?.stringValue ?? ""
        let location = MacroEvaluator.Location(layer: index, field: layers[index].valuesField)
        if image.isEmpty || image.contains(where: \.isWhitespace) {
            report(.imageMissing, index, value: uri, "options.system.uri must specify the operating-system image")
        }
        if !SecretPlaceholder.variables(in: .string(image)).isEmpty {
            report(.sensitiveValue, index, value: nil, "the image reference must not contain a sensitive variable")
        } else if !image.isEmpty, ImageDigest.of(reference: image) == nil {
            report(
                .imageNotPinned, index, value: uri,
                "the image reference must end with its digest, @sha256: and 64 hexadecimal digits: a tag may refer "
                    + "to a different image later")
        }
        let inputs = uri == nil ? [] : evaluator.reference(pack.name, path, at: location)?.inputs ?? []
        content.osPack = pack.name
        content.osVersion = pack.version
        content.osImage = image
        content.imageInputs = inputs.sorted()
    }

    private mutating func report(
        _ reason: ProfileProblem.Reason, _ index: Int, path: String = "options.system.uri", value: JSONValue?,
        _ message: String
    ) {
        let source = layers[index]
        ownProblems.append(
            ProfileProblem(
                reason, profile: source.profile.title, layer: source.layer.name, path: path,
                value: value,
                field: source.valuesField, message))
    }

    private static func system(
        _ input: ResolutionInput, _ profiles: [ProfileSource], _ layers: [LayerSource]
    ) -> [SystemMacro: String] {
        let base = profiles.first { $0.type != .addOn }
        return [
            .clusterName: input.cluster.name, .clusterUID: input.cluster.uid,
            .clusterNamespace: input.cluster.namespace, .projectName: input.cluster.namespace,
            .kubernetesVersion: layers.first { $0.layer.type == .k8s }?.layer.pack?.version ?? "",
            .infraProfileName: base?.name ?? "", .infraProfileVersion: base?.version ?? "",
        ]
    }
}
