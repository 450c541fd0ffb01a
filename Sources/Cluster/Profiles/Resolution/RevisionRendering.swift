import CloudConfig
import CorbelAPI
import Distributions
import OCI
import Revisions

/// Renders the content of a revision from parsed and checked layers.
struct RevisionRendering {
    private let input: ResolutionInput
    private let profiles: [ProfileSource]
    private let layers: [LayerSource]
    private var macros: MacroExpander
    private var objects: LayerRendering
    private var ownProblems = ProblemList()
    private var ownRequests: [ResolutionRequest] = []
    private var warnings: [Finding] = []

    var problems: [ProfileProblem] { macros.problems + objects.problems + ownProblems.listed }
    var requests: [ResolutionRequest] { ownRequests + objects.requests }
    var hasEarlierMetricsAPI: Bool { objects.hasEarlierMetricsAPI }

    /// The registry from which the hub may import the OS image.
    private var provider: ProviderCredentials?

    init(input: ResolutionInput, profiles: [ProfileSource], layers: [LayerSource]) {
        self.input = input
        self.profiles = profiles
        self.layers = layers
        let system = Self.system(input, profiles, layers)
        macros = MacroExpander(layers: layers, system: system)
        objects = LayerRendering(input: input, layers: layers, kubernetesVersion: system[.kubernetesVersion] ?? "")
    }

    /// Returns the revision, which is complete only if there are neither ``problems`` nor ``requests``.
    mutating func render(variables: [RevisionVariable], pools: [PoolSource]) -> ResolvedRevision {
        var values: [Expansion] = []
        var rendered: [RevisionLayer] = []
        for (index, source) in layers.enumerated() {
            values.append(macros.expand(source.values, at: .init(layer: index, field: source.valuesField)))
            rendered.append(layer(index, values: values[index].masked))
        }
        let kubernetes = layers.first { $0.layer.type == .k8s }?.layer.pack
        let distribution = Distributions.ofPack(kubernetes?.name ?? "") ?? Distributions.default
        // Every field that is set here is hashed. Empty lists are stored too.
        var content = ClusterRevision(json: [:])
        content.clusterName = input.cluster.name
        content.json[path: ClusterRevision.fields.distribution.path] = .string(distribution.name)
        content.kubernetesVersion = kubernetes?.version.withoutBuildNumber ?? ""
        content.profiles = profiles.map { RevisionProfile(name: $0.name, version: $0.version, type: $0.type) }
        content.variables = variables
        let system = layers.firstIndex { $0.layer.type == .os }
        provider = system.flatMap { ProviderCredentials(json: values[$0].real[ProviderCredentials.key]) }
        setOperatingSystem(of: &content, from: &rendered)
        content.kubernetesImage = kubernetesImage(in: &rendered, isRequired: content.isAgentMode)
        content.agentImage = agentImage(in: &rendered)
        content.arm64OSImage = arm64Image("system", of: .os, in: &rendered)
        content.arm64KubernetesImage = arm64Image("kubernetes", of: .k8s, in: &rendered)
        content.arm64AgentImage = arm64Image("agent", of: .os, in: &rendered)
        Self.joinStages(of: &rendered)
        joinPersistentPaths(of: &rendered, isAgentMode: content.isAgentMode)
        let hasValidValues = problems.isEmpty
        for own in values { objects.addLayer(values: hasValidValues ? own : nil, macros: &macros) }
        guard requests.isEmpty, objects.problems.isEmpty else { return ResolvedRevision(spec: [:]) }
        objects.complete(&rendered, readers: macros.evaluator.readers)
        completeProbes(of: &rendered)
        collectRemovalHooks(of: &rendered)
        addBackupImage(to: &rendered)
        checkNamespaces(of: rendered)
        checkKubeProxy(of: distribution, in: rendered)
        warnings += AddOnReplacements(of: input, rendered, distribution).warnings
        let addresses = AddressPlan(of: input, rendered, distribution)
        ownProblems.append(contentsOf: addresses.problems)
        warnings += addresses.warnings
        let security = PodSecurityPlan(of: rendered, from: layers, isLegacy: input.predatesPodSecurity)
        ownProblems.append(contentsOf: security.problems)
        warnings += security.warnings
        content.layers = security.layers
        pinContainerImages(of: &content)
        // Each pool would repeat the cluster's problems.
        for pool in problems.isEmpty ? pools : [] { add(pool, to: &content) }
        let unread = zip(layers, macros.evaluator.referenced).flatMap { layer, paths in
            UnreadValues(of: layer, referenced: paths.sorted { $0.lexicographicallyPrecedes($1) }).warnings
        }
        var resolved = ResolvedRevision(spec: content.spec, warnings: warnings + objects.warnings + unread)
        resolved.layerSecrets = objects.layerSecrets
        return resolved
    }

    /// Renders the two layers that hosts read once more, with the values of a pool and with the same checks.
    private mutating func add(_ pool: PoolSource, to content: inout ClusterRevision) {
        var ownInput = input
        ownInput.running = input.running?.forPool(pool.pool.id)
        var own = RevisionRendering(input: ownInput, profiles: profiles, layers: pool.layers)
        own.provider = provider
        let rendered = own.renderHostLayers()
        ownRequests += own.requests.filter { !ownRequests.contains($0) }
        ownProblems.append(contentsOf: own.problems.map(pool.attributing))
        for var warning in own.warnings where !warnings.contains(warning) {
            warning.message = "pool \(pool.pool.name), \(warning.message)"
            warnings.append(warning)
        }
        guard own.requests.isEmpty, own.problems.isEmpty, let entry = pool.entry(from: rendered, in: content) else {
            return
        }
        content.pools = (content.pools + [entry]).sorted { $0.id < $1.id }
        ownProblems.append(contentsOf: pool.problems(in: content, after: input.running))
    }

    /// Returns a revision with only the OS image, and the OS and Kubernetes layers, which are always the first.
    private mutating func renderHostLayers() -> ClusterRevision {
        var rendered: [RevisionLayer] = []
        for (index, source) in layers.enumerated() where source.layer.type <= .k8s {
            let values = macros.expand(source.values, at: .init(layer: index, field: source.valuesField))
            rendered.append(layer(index, values: values.masked))
        }
        var content = ClusterRevision(json: [:])
        setOperatingSystem(of: &content, from: &rendered)
        content.arm64OSImage = arm64Image("system", of: .os, in: &rendered)
        Self.joinStages(of: &rendered)
        content.layers = rendered
        return content
    }

    private mutating func checkNamespaces(of rendered: [RevisionLayer]) {
        let reserved = Namespace.key(name: ObjectName.reservedNamespace)
        for (index, layer) in rendered.enumerated() {
            guard let object = layer.manifests.first(where: { $0.namespace == reserved.name || $0.key == reserved })
            else { continue }
            report(
                .invalidValue, index, path: "metadata.namespace", value: .string(reserved.name),
                "is reserved for Corbel: use another namespace for the \(object.kind) \(object.name)")
        }
    }

    private mutating func pinContainerImages(of content: inout ClusterRevision) {
        let tags = ImagePins.tags(in: content.layers)
        let isOn = content.kubernetesValues[path: ImagePins.valuePath]?.boolValue ?? ImagePins.isDefault(for: input)
        guard input.hasRegistry, isOn, !tags.isEmpty, problems.isEmpty else { return }
        guard case .text(let text)? = input.results[.containerImageDigests(tags)],
            let digests = (try? JSONValue(parsing: text))?.stringMap
        else { return ownRequests.append(.containerImageDigests(tags)) }
        content.imageDigests = digests
        content.layers = content.layers.map { layer in
            let own = digests.filter { layer.images.contains($0.key) }
            guard !own.isEmpty, !layer.manifests.isEmpty else { return layer }
            var pinned = layer
            pinned.manifests = layer.manifests.map { ImagePins.applying(own, to: $0) }
            return pinned
        }
    }

    /// Gives storage systems their default probes, and warns about users' probes that do not fit the layers' CRDs.
    private mutating func completeProbes(of rendered: inout [RevisionLayer]) {
        for (index, source) in layers.enumerated() {
            if !source.layer.has(\.readyToProceed) {
                rendered[index].readyToProceed = StorageProbes.probes(forLayerWith: rendered[index].manifests)
            }
            for probe in source.layer.readyToProceed {
                guard let mismatch = probe.mismatch(withDefinitionsIn: rendered.flatMap(\.manifests)) else { continue }
                warnings.append(source.warning(.probeMismatch, "check the probe \(probe.name): \(mismatch)"))
            }
        }
    }

    /// As an image of a layer, it is pinned, checked by plans, and included in bundles.
    private func addBackupImage(to rendered: inout [RevisionLayer]) {
        guard let image = input.cluster.backup.volumes.flatMap({ ImageReference($0.image) }),
            let index = rendered.firstIndex(where: { $0.type == .k8s })
        else { return }
        rendered[index].images = Set(rendered[index].images + [image.description]).sorted()
    }

    /// Lists the CronJobs that run when a host leaves, so that a site finds them without the layers' objects.
    private mutating func collectRemovalHooks(of rendered: inout [RevisionLayer]) {
        for index in rendered.indices {
            for object in rendered[index].manifests {
                guard let value = object.annotation(HostRemovalHook.annotation) else { continue }
                let path = "\(object.key): \(HostRemovalHook.annotation)"
                guard let event = HostRemovalHook.Event(rawValue: value) else {
                    let allowed = HostRemovalHook.Event.allCases.map(\.rawValue).joined(separator: " or ")
                    report(.invalidManifest, index, path: path, value: .string(value), "must be \(allowed)")
                    continue
                }
                guard object.hasKind(HostRemovalHook.cronJobKind), object.spec["suspend"] == true,
                    object.hookEvents.isEmpty
                else {
                    let message = "is only for a CronJob with `suspend: true` that is not a Helm hook"
                    report(.invalidManifest, index, path: path, value: .string(value), message)
                    continue
                }
                var hook = HostRemovalHook()
                hook.event = event
                hook.namespace = object.namespace.isEmpty ? "default" : object.namespace
                hook.name = object.name
                rendered[index].hostRemovalHooks.append(hook)
            }
        }
    }

    /// Rejects a pod network that depends on kube-proxy if the cluster has none, and warns when it is turned off.
    private mutating func checkKubeProxy(of distribution: any KubernetesDistribution, in rendered: [RevisionLayer]) {
        guard let kubernetes = rendered.firstIndex(where: { $0.type == .k8s }),
            !distribution.installsKubeProxy(values: rendered[kubernetes].values),
            !KubeProxyReplacement.hasOwnKubeProxy(rendered.flatMap(\.manifests))
        else { return }
        for (source, layer) in zip(layers, rendered) {
            for message in KubeProxyReplacement.problems(in: layer.manifests) {
                ownProblems.append(source.problem(.invalidConfiguration, path: "charts", message))
            }
        }
        if !rendered.flatMap(\.manifests).contains(where: { $0.name == "cilium-config" }) {
            let message =
                "kube-proxy is turned off, and no layer has Cilium: check that the pod network routes Services"
            warnings.append(layers[kubernetes].warning(.noServiceProxy, message))
        }
        guard let running = input.running, distribution.installsKubeProxy(values: running.kubernetesValues) else {
            return
        }
        let message =
            "turning kube-proxy off does not remove it from an existing cluster. Once the pod network routes Services, "
            + "delete any DaemonSet and ConfigMap kube-system/kube-proxy. Its rules stay on each host until a reboot"
        warnings.append(layers[kubernetes].warning(.kubeProxyRemains, message))
    }

    private mutating func layer(_ index: Int, values: JSONValue) -> RevisionLayer {
        let source = layers[index]
        var layer = RevisionLayer(profile: source.profile.name, name: source.layer.name, type: source.layer.type)
        layer.pack = source.layer.pack?.name
        layer.packVersion = source.layer.pack?.version
        layer.installPriority = source.layer.installPriority
        layer.valuesText = source.layer.values
        layer.values = values
        checkValues(values, at: index)
        if layer.type == .k8s, let config = values["cluster", "config"],
            let distribution = Distributions.ofPack(layer.pack ?? "")
        {
            let converted = distribution.normalized(
                config, version: layer.packVersion?.withoutBuildNumber ?? "",
                network: input.cluster.network ?? NetworkSpec())
            layer.values["cluster", "config"] = converted.config
            warnings += converted.overridden.map { source.warning(.overriddenValue, $0) }
            warnings += converted.unread.prefix(10).map { source.warning(.unreadValue, $0) }
        }
        checkStages(of: layer, at: index)
        checkSecrets(of: layer, at: index)
        checkInstallation(of: layer, at: index)
        layer.readyToProceed = source.layer.readyToProceed
        layer.volumeSnapshots = source.layer.volumeSnapshots
        layer.pinsAddresses = PackSettings(values: values).pinsAddresses
        return layer
    }

    /// Rejects values that the pack's schema or Corbel itself does not allow.
    private mutating func checkValues(_ values: JSONValue, at index: Int) {
        guard macros.problems.isEmpty else { return }
        let schema = ValuesSchema(layers[index].pack?.valuesSchema ?? [:], values: values)
        for error in schema.errors + PackSettings(values: values).errors + HostRequirements(values: values).errors {
            report(.invalidValue, index, path: error.field, value: error.value, error.detail)
        }
        for chart in layers[index].charts {
            let path = [chart.section.rawValue, chart.name]
            guard let own = values[path: path], !own.isNull, own.objectValue == nil else { continue }
            report(.invalidValue, index, path: path.joined(separator: "."), value: nil, "must be of type object")
        }
        guard !schema.unchecked.isEmpty else { return }
        let keywords = schema.unchecked.sorted().joined(separator: ", ")
        let message = "these keywords of the pack's schema are not checked: \(keywords)"
        warnings.append(layers[index].warning(.uncheckedSchema, message))
    }

    /// Rejects stages that hosts cannot run, and warns about their keys without effect.
    private mutating func checkStages(of layer: RevisionLayer, at index: Int) {
        guard layer.type == .os || layer.type == .k8s, let stages = layer.values["stages"] else { return }
        for error in StagePlan.problems(in: ["stages": stages]) {
            report(.invalidStage, index, path: error.field, value: error.value, error.detail)
        }
        guard macros.problems.isEmpty else { return }
        if layer.type == .os, let pack = layers.first(where: { $0.layer.type == .k8s })?.pack {
            let schema = pack.programSchema.flatMap(ProgramSchema.init(text:)) ?? ProgramSchema()
            let distribution = Distributions.ofPack(pack.packName)
            let review = distribution?.review(
                ["stages": stages], ofKubernetes: pack.version.withoutBuildNumber, against: schema)
            // The others depend on kubelet's configuration, which is in another layer.
            for error in review?.errors ?? [] where error.field.hasPrefix("stages.") {
                report(.invalidConfiguration, index, path: error.field, value: error.value, error.detail)
            }
        }
        warnings += StagePlan.warnings(in: ["stages": stages]).prefix(10).map {
            layers[index].warning(.stageWarning, $0)
        }
    }

    /// Appends the stages of the Kubernetes layer to those of the OS layer, which hosts run.
    private static func joinStages(of layers: inout [RevisionLayer]) {
        guard let system = layers.firstIndex(where: { $0.type == .os }),
            let kubernetes = layers.firstIndex(where: { $0.type == .k8s }),
            let stages = layers[kubernetes].values["stages"]?.objectValue
        else { return }
        for (name, steps) in stages {
            let earlier = layers[system].values["stages", name]?.arrayValue ?? []
            layers[system].values["stages", name] = .array(earlier + (steps.arrayValue ?? []))
        }
        layers[kubernetes].values["stages"] = nil
        // Otherwise a plan would take a changed stage for a change of this layer's notation too.
        layers[kubernetes].valuesText = ""
    }

    /// Checks the persistent paths of all layers, and collects them in the OS layer, which hosts read. A
    /// host in agent mode keeps all its files anyway.
    private mutating func joinPersistentPaths(of rendered: inout [RevisionLayer], isAgentMode: Bool) {
        guard macros.problems.isEmpty, let system = rendered.firstIndex(where: { $0.type == .os }) else { return }
        var all: Set<String> = []
        for (index, layer) in rendered.enumerated() {
            let list = PersistentPaths(layer.values[path: PersistentPaths.valuePath])
            for error in list.errors {
                report(.invalidValue, index, path: error.field, value: error.value, error.detail)
            }
            if isAgentMode { continue }
            all.formUnion(list.paths)
            warnings += list.mountPoints.map { path in
                let message = "the OS image needs the directory \(path), or the first host rolls back"
                return layers[index].warning(.mountPointNeeded, message)
            }
        }
        if all.isEmpty, rendered[system].values[path: PersistentPaths.valuePath] == nil { return }
        rendered[system].values[path: PersistentPaths.valuePath] = all.isEmpty ? nil : JSONValue(all.sorted())
    }

    /// Rejects a configuration that every host would reject. Skipped if macros are unresolved, since
    /// values are then missing.
    private mutating func checkInstallation(of layer: RevisionLayer, at index: Int) {
        guard layer.type == .k8s, macros.problems.isEmpty,
            let installer = Distributions.ofPack(layer.pack ?? "")
        else { return }
        var unsupported = installer.problems(cluster: input.cluster)
        if input.cluster.caRotation.generation > 0, !installer.rotatesCAs {
            unsupported.append(.forbidden("spec.caRotation", "only the CAs of kubeadm can be rotated: remove this"))
        }
        for error in unsupported {
            ownProblems.append(
                ProfileProblem(.invalidConfiguration, value: error.value, field: error.field, error.detail))
        }
        let changes = input.running.map { installer.problems(changing: $0.kubernetesValues, to: layer.values) } ?? []
        let version = layer.packVersion?.withoutBuildNumber ?? ""
        for error in installer.problems(kubernetesVersion: version, values: layer.values) + changes {
            let path = String(error.field.trimmingPrefix("values."))
            report(.invalidConfiguration, index, path: path, value: error.value, error.detail)
        }
        for error in input.cluster.isFIPS ? Hardening.fipsProblems(in: layer.values) : [] {
            report(.notFIPS, index, path: error.field, value: error.value, "with spec.fips, \(error.detail)")
        }
        checkSettings(of: layer, with: installer, at: index)
    }

    /// Checks the settings of Kubernetes against what its pack says that its programs accept.
    private mutating func checkSettings(
        of layer: RevisionLayer, with distribution: any KubernetesDistribution, at index: Int
    ) {
        let (source, version) = (layers[index], layer.packVersion?.withoutBuildNumber ?? "")
        let schema = source.pack?.programSchema.flatMap(ProgramSchema.init(text:)) ?? ProgramSchema()
        let review = distribution.review(layer.values, ofKubernetes: version, against: schema)
        for error in review.errors {
            report(.invalidConfiguration, index, path: error.field, value: error.value, error.detail)
        }
        warnings += review.warnings.prefix(10).map { source.warning(.settingsMismatch, $0) }
        // Settings that a cluster runs with are known to work, until another minor version drops them.
        let minors = [input.running?.kubernetesVersion ?? version, version].map { SemanticVersion($0)?.minor }
        let unchecked = review.unchecked.filter { minors[0] != minors[1] || $0.contains("feature gate") }
        guard !unchecked.isEmpty else { return }
        let list = unchecked.prefix(20).joined(separator: ", ")
        let message =
            "the pack does not record whether Kubernetes \(version) has \(list); "
            + "a program exits on a setting that it does not know. `corbel image kubernetes` records that"
        warnings.append(source.warning(.uncheckedSchema, message))
    }

    /// Rejects sensitive variables in the values that hosts use directly. Only manifests receive their values.
    private mutating func checkSecrets(of layer: RevisionLayer, at index: Int) {
        guard layer.type == .os || layer.type == .k8s else { return }
        var uses = [(["stages"], "put the stages into the Secret of spec.userDataFrom instead")]
        if layer.type == .k8s {
            let file = "let the user data in the Secret of spec.userDataFrom write a file, and refer to that file here"
            uses.append((["cluster", "config"], file))
        }
        for (usedPath, remedy) in uses {
            let start = ValuePath(usedPath.map { .field($0) })
            for (path, variable) in SecretPlaceholder.occurrences(in: layer.values[path: usedPath] ?? [:], at: start)
            where !ownProblems.isFull {
                report(
                    .sensitiveValue, index, path: path.description, value: .string("{{ .corbel.var.\(variable) }}"),
                    "hosts do not receive the value of a sensitive variable: \(remedy)")
            }
        }
    }

    private mutating func setOperatingSystem(of content: inout ClusterRevision, from rendered: inout [RevisionLayer]) {
        guard let index = layers.firstIndex(where: { $0.layer.type == .os }), let pack = layers[index].layer.pack else {
            return
        }
        let path = ["options", "system", "uri"]
        let hasURI = rendered[index].values[path: path] != nil
        content.osPack = pack.name
        content.osVersion = pack.version
        let isAgentMode = rendered[index].values[path: path]?.stringValue == AgentMode.systemURI
        if isAgentMode, let pool = input.cluster.pools.first(where: \.isProvisioned) {
            report(
                .invalidValue, index, path: path.joined(separator: "."), value: .string(AgentMode.systemURI),
                "must name an OS image, since the pool \(pool.name) has a machineTemplate, and a provider's "
                    + "machines cannot run in agent mode")
        }
        content.osImage = isAgentMode ? AgentMode.systemURI : pinImage(at: path, in: &rendered[index], index)
        let location = MacroEvaluator.Location(layer: index, field: layers[index].valuesField)
        let inputs = hasURI ? macros.evaluator.reference(pack.name, path, at: location)?.inputs ?? [] : []
        content.imageInputs = inputs.sorted()
    }

    /// Returns the image that the Kubernetes layer names; `nil` if it names none, and the system has to contain it.
    private mutating func kubernetesImage(in rendered: inout [RevisionLayer], isRequired: Bool) -> String? {
        let path = ["options", "kubernetes", "uri"]
        guard let index = layers.firstIndex(where: { $0.layer.type == .k8s }) else { return nil }
        if isRequired { return pinImage(at: path, in: &rendered[index], index) }
        let namesImage = rendered[index].values[path: path]?.isNull == false
        // Exactly one of the two layers brings Kubernetes.
        if let system = layers.first(where: { $0.layer.type == .os })?.pack, system.has(\.kubernetesVersions),
            system.kubernetesVersions.isEmpty != namesImage
        {
            let conflict =
                namesImage
                ? "contains Kubernetes itself: set this to null, or use an OS image without Kubernetes"
                : "contains no Kubernetes: name an image from `corbel image kubernetes` here"
            report(
                .invalidValue, index, path: path.joined(separator: "."), value: nil,
                "the image of pack \(system.packName) \(system.version) \(conflict)")
            return nil
        }
        return namesImage ? pinImage(at: path, in: &rendered[index], index) : nil
    }

    /// Returns the agent image that the OS layer names; `nil` if hosts run the agent of their OS.
    private mutating func agentImage(in rendered: inout [RevisionLayer]) -> String? {
        let path = ["options", "agent", "uri"]
        guard let index = layers.firstIndex(where: { $0.layer.type == .os }),
            rendered[index].values[path: path]?.isNull == false
        else { return nil }
        return pinImage(at: path, in: &rendered[index], index)
    }

    /// Returns the image that a layer names for ARM64 hosts below `options.SECTION`, if any.
    private mutating func arm64Image(
        _ section: String, of type: LayerType, in rendered: inout [RevisionLayer]
    ) -> String? {
        let path = ["options", section, "arm64Uri"]
        guard let index = layers.firstIndex(where: { $0.layer.type == type }),
            rendered[index].values[path: path]?.isNull == false
        else { return nil }
        guard let uri = rendered[index].values["options", section, "uri"]?.stringValue, uri != AgentMode.systemURI
        else {
            let message = "needs an image in options.\(section).uri too: name the same one there, or set this to null"
            report(.invalidValue, index, path: path.joined(separator: "."), value: nil, message)
            return nil
        }
        return pinImage(at: path, in: &rendered[index], index)
    }

    /// Returns the image that a value names, with the digest that its tag refers to as soon as that is known. The value
    /// gets the digest too, so that a plan shows a tag that has moved.
    private mutating func pinImage(at path: [String], in layer: inout RevisionLayer, _ index: Int) -> String {
        let (uri, field) = (layer.values[path: path], path.joined(separator: "."))
        let image = uri?.stringValue ?? ""
        let source = provider.flatMap { $0.host == ImageReference(image)?.registry && !image.contains("@") ? $0 : nil }
        let isAgent = path[1] == "agent"
        if layer.type == .os, !isAgent, provider != nil, source == nil {
            let message =
                "providerCredentials has no effect on \(field): the hub imports only an image of that registry that is "
                + "named by a tag"
            warnings.append(layers[index].warning(.unreadValue, message))
        }
        if image.hasPlaceholder {
            let message = "the image reference must not contain a sensitive variable"
            report(.sensitiveValue, index, path: field, value: nil, message)
        } else if image.isEmpty || image.contains(where: \.isWhitespace) {
            let content = isAgent ? "agent" : layer.type == .os ? "OS" : "Kubernetes"
            report(.imageMissing, index, path: field, value: uri, "\(field) must specify the \(content) image")
        } else if image.contains("@"), ImageDigest.of(reference: image) == nil {
            let message = "a digest must be @sha256: and 64 hexadecimal digits"
            report(.imageNotPinned, index, path: field, value: uri, message)
        } else if !image.contains("@"), macros.problems.isEmpty {
            let request: ResolutionRequest =
                if isAgent {
                    .agentImageDigest(reference: image)
                } else if layer.type == .os {
                    .systemImageDigest(reference: image, source: source)
                } else {
                    .kubernetesImageDigest(reference: image)
                }
            switch input.results[request] {
            case .text(let digest)?: layer.values[path: path] = .string("\(image)@\(digest)")
            case .failure(let message)?: report(.imageMissing, index, path: field, value: uri, message)
            case .objects?, nil: ownRequests.append(request)
            }
        }
        return layer.values[path: path]?.stringValue ?? ""
    }

    private mutating func report(
        _ reason: ProfileProblem.Reason, _ index: Int, path: String, value: JSONValue?, _ message: String
    ) {
        ownProblems.append(layers[index].problem(reason, path: path, value: value, message))
    }

    private static func system(
        _ input: ResolutionInput, _ profiles: [ProfileSource], _ layers: [LayerSource]
    ) -> [SystemMacro: String] {
        let base = profiles.first { $0.type != .addOn }
        return [
            .clusterName: input.cluster.name, .clusterUID: input.cluster.uid,
            .clusterNamespace: input.cluster.namespace, .projectName: input.cluster.namespace,
            .podCIDR: String((input.cluster.network?.podCIDR ?? Defaults.podCIDR).prefix { $0 != "," }),
            .kubernetesVersion: layers.first { $0.layer.type == .k8s }?.layer.pack?.version.withoutBuildNumber ?? "",
            .infraProfileName: base?.name ?? "", .infraProfileVersion: base?.version ?? "",
            .infraProfileUID: base?.uid ?? "", .endpoint: input.cluster.network?.controlPlaneEndpoint?.host ?? "",
            .cloudType: "edge-native",
        ]
    }
}
