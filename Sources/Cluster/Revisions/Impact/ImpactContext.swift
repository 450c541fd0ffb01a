import CorbelAPI

/// What determines the impact of a change, apart from the change itself.
struct ImpactContext {
    /// `pack.<pack>.<path>`, `var.<name>`, `system.<name>`: everything that the image reference is built from in either
    /// revision.
    private var imageInputs: [String]
    /// Whether hosts have to write another image. The digest alone identifies it.
    private var changesImage: Bool

    init(from old: ClusterRevision, to new: ClusterRevision) {
        imageInputs = Set(old.imageInputs + new.imageInputs).sorted()
        let digest = ImageDigest.of(reference: new.osImage)
        changesImage = digest == nil || digest != ImageDigest.of(reference: old.osImage)
    }

    /// Returns the rule for a value of a layer.
    func rule(for path: ValuePath, in layer: RevisionLayer) -> ImpactRule {
        if layer.type == .os, path.dotted == "options.system.uri" { return rule(forImage: FixedRule.systemURI) }
        if let pack = layer.pack, changesImage, feedsImage("pack.\(pack).\(path.dotted)") {
            return FixedRule.systemURI
        }
        switch layer.type {
        case .os, .k8s: return ImpactTable.rule(for: path, in: layer.type)
        case .cni, .csi, .addon: return FixedRule.packValue
        }
    }

    /// Returns the rule for another version of a layer's pack.
    func ruleForVersion(of layer: LayerType) -> ImpactRule {
        switch layer {
        case .os: rule(forImage: FixedRule.osVersion)
        case .k8s:
            changesImage && feedsImage("system.kubernetes.version")
                ? FixedRule.systemURI : FixedRule.kubernetesVersion
        case .cni, .csi, .addon: FixedRule.packVersion
        }
    }

    /// Returns the rule for another pack in a layer.
    func ruleForPack(of layer: LayerType) -> ImpactRule {
        switch layer {
        case .os: rule(forImage: FixedRule.osPack)
        case .k8s: FixedRule.kubernetesPack
        case .cni, .csi, .addon: FixedRule.packReplaced
        }
    }

    private func rule(forImage rule: ImpactRule) -> ImpactRule { changesImage ? rule : FixedRule.sameImage }

    /// Whether the image reference interpolates the value, something above it, or something below it.
    private func feedsImage(_ value: String) -> Bool {
        imageInputs.contains { input in
            input == value || value.hasPrefix(input + ".") || input.hasPrefix(value + ".")
        }
    }
}
