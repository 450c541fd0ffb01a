import CorbelAPI
import Distributions
import Revisions

/// Gives a revision its default Pod Security level, and warns about the pods that their namespaces would refuse.
struct PodSecurityPlan {
    private(set) var layers: [RevisionLayer]
    private(set) var problems: [ProfileProblem] = []
    private(set) var warnings: [Finding] = []
    private let sources: [LayerSource]
    private var defaultLevel = PodSecurityLevel.privileged
    private var minor = 0

    /// - Parameter isLegacy: Whether the cluster is older than the default level.
    init(of rendered: [RevisionLayer], from sources: [LayerSource], isLegacy: Bool) {
        layers = rendered
        self.sources = sources
        guard let kubernetes = layers.firstIndex(where: { $0.type == .k8s }) else { return }
        setDefault(in: kubernetes, isLegacy: isLegacy)
        defaultLevel = PodSecurityLevel(values: layers[kubernetes].values)
        minor = SemanticVersion(layers[kubernetes].packVersion ?? "")?.minor ?? 0
        if defaultLevel != .privileged { raiseLevels() }
        checkPods()
    }

    /// An older cluster gets no level by itself, since its applications may depend on that.
    private mutating func setDefault(in index: Int, isLegacy: Bool) {
        let path = PodSecurityLevel.valuePath
        let values = layers[index].values
        let hasOwnFile = PodSecurityLevel.isConfiguredByUser(in: values)
        var message: String?
        if let section = values[path[0]], !section.isNull, section.objectValue == nil {
            message = "must be in a map, as in `podSecurity: {enforce: baseline}`"
        } else if let given = values[path: path], !given.isNull {
            if hasOwnFile { message = "has no effect beside the admission file that cluster.config names: remove one" }
            if PodSecurityLevel(rawValue: given.stringValue ?? "") == nil {
                message = "must be privileged, baseline or restricted"
            }
        } else if !hasOwnFile, !isLegacy {
            layers[index].values[path: path] = .string(PodSecurityLevel.baseline.rawValue)
        }
        guard let message else { return }
        let value = values[path: path] ?? values[path[0]]
        problems.append(sources[index].problem(.invalidValue, path: path.joined(separator: "."), value: value, message))
    }

    /// Labels the namespaces that need `privileged`, but have no level of their own.
    private mutating func raiseLevels() {
        var needed: Set<String> = []
        for (source, layer) in zip(sources, layers) {
            // Pod networks and storage need their hosts, often in pods that only their operators create.
            let needsHosts = layer.type == .cni || layer.type == .csi
            guard needsHosts || source.isFromPalette else { continue }
            for object in layer.manifests where object.podTemplate != nil {
                if needsHosts || !violations(of: object, at: .baseline).isEmpty { needed.insert(object.namespace) }
            }
        }
        needed.subtract(Namespace.standardNames)
        for index in layers.indices {
            for (position, object) in layers[index].manifests.enumerated()
            where object.hasKind(Namespace.groupKind) && needed.contains(object.name)
                && object.label(PodSecurityLevel.label) == nil
            {
                layers[index].manifests[position].labels[PodSecurityLevel.label] = PodSecurityLevel.privileged.rawValue
            }
        }
    }

    private mutating func checkPods() {
        var levels: [String: PodSecurityLevel] = [:]
        for (source, layer) in zip(sources, layers) {
            for object in layer.manifests where object.hasKind(Namespace.groupKind) {
                guard let label = object.label(PodSecurityLevel.label) else { continue }
                levels[object.name] = PodSecurityLevel(rawValue: label)
                guard levels[object.name] == nil else { continue }
                let message = "\(object.key): \(PodSecurityLevel.label) must be privileged, baseline or restricted"
                problems.append(source.problem(.invalidManifest, path: "pack", value: .string(label), message))
            }
        }
        if defaultLevel != .privileged { levels[PodSecurityLevel.exemptNamespace] = .privileged }
        for (source, layer) in zip(sources, layers) {
            let messages = layer.manifests.compactMap { refusal(of: $0, levels: levels) }
            let more = messages.count > 10 ? ["Pod Security refuses \(messages.count - 10) more workloads"] : []
            warnings += (Array(messages.prefix(10)) + more).map { source.warning(.podSecurity, $0) }
        }
    }

    private func refusal(of object: Unstructured, levels: [String: PodSecurityLevel]) -> String? {
        let namespace = object.namespace.isEmpty ? "default" : object.namespace
        let level = levels[namespace] ?? defaultLevel
        let found = violations(of: object, at: level)
        guard !found.isEmpty else { return nil }
        let needed: PodSecurityLevel = violations(of: object, at: .baseline).isEmpty ? .baseline : .privileged
        let list = found.prefix(3).map { $0.prefix(60) }.joined(separator: ", ") + (found.count > 3 ? ", …" : "")
        // A label takes effect only for a namespace that the layer names.
        let naming = object.namespace.isEmpty ? "namespace: default, " : ""
        return "the pods of \(object.kind) \(namespace)/\(object.name) will be refused by the Pod Security level "
            + "\(level.rawValue) (\(list)). To allow them, add to the layer's values: "
            + "`pack: {\(naming)namespaceLabels: {\(namespace): \(PodSecurityLevel.label)=\(needed.rawValue)}}`"
    }

    private func violations(of object: Unstructured, at level: PodSecurityLevel) -> [String] {
        // Nothing runs a chart's tests, and operators complete the templates in their custom resources.
        guard ["", "apps", "batch"].contains(object.groupKind.group), let pod = object.podTemplate,
            object.hookEvents.isEmpty || !object.hookEvents.allSatisfy({ $0.hasPrefix("test") })
        else { return [] }
        return PodSecurityCheck(pod, at: level, minor: minor).violations.sorted()
    }
}

extension LayerSource {
    /// Whether the layer's pack or its values were written for Palette, whose packs often declare no level.
    fileprivate var isFromPalette: Bool {
        pack?.isFromPalette == true
            || values["pack"]?.objectValue?.keys.contains { $0.hasPrefix("spectrocloud.com/") } == true
    }
}
