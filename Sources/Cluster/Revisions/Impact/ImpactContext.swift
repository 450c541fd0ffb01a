import CorbelAPI

/// Selects the rule for a change between two revisions.
struct ImpactContext {
    /// The `imageInputs` of both revisions.
    private var imageInputs: [String]
    /// Whether hosts have to write another image. Only the digest identifies an image.
    private var changesImage: Bool
    private var changesKubernetesImage: Bool
    private var distribution: Distribution
    private var arm64System: ImpactRule
    private var arm64Kubernetes: ImpactRule
    private var agent: ImpactRule

    init(from old: ClusterRevision, to new: ClusterRevision) {
        distribution = new.distribution
        changesKubernetesImage = old.kubernetesDigest != new.kubernetesDigest
        imageInputs = Set(old.imageInputs + new.imageInputs).sorted()
        let digest = Self.digest(of: new.osImage)
        let keepsSystem = old.isAgentMode && new.isAgentMode
        changesImage = !keepsSystem && (digest == nil || digest != ImageDigest.of(reference: old.osImage))
        arm64System = Self.arm64Rule(FixedRule.systemURI, from: old.arm64OSImage, to: new.arm64OSImage)
        arm64Kubernetes = Self.arm64Rule(
            FixedRule.kubernetesURI, from: old.arm64KubernetesImage, to: new.arm64KubernetesImage)
        let (before, after) = (old.agentImages.map(Self.digest), new.agentImages.map(Self.digest))
        let addsARM64 = before.count == 1 && after.count == 2 && before[0] == after[0]
        agent = before == after ? FixedRule.sameImage : addsARM64 ? FixedRule.firstARM64Image : FixedRule.agentURI
    }

    private static func digest(of image: String) -> String? { ImageDigest.of(reference: image) }

    private static func arm64Rule(_ changed: ImpactRule, from old: String?, to new: String?) -> ImpactRule {
        guard let old else { return FixedRule.firstARM64Image }
        return ImageDigest.of(reference: old) == ImageDigest.of(reference: new ?? "") ? FixedRule.sameImage : changed
    }

    /// Returns the rule for a value of a layer.
    func rule(for path: ValuePath, in layer: RevisionLayer) -> ImpactRule {
        if layer.type == .os, path.dotted == "options.system.uri" { return rule(forImage: FixedRule.systemURI) }
        if layer.type == .os, path.dotted == "options.system.arm64Uri" { return arm64System }
        if layer.type == .os, "\(path.dotted).".hasPrefix("options.agent.") { return agent }
        if layer.type == .k8s, path.dotted == "options.kubernetes.arm64Uri" { return arm64Kubernetes }
        if let pack = layer.pack, changesImage, isImageInput("pack.\(pack).\(path.dotted)") {
            return FixedRule.systemURI
        }
        if layer.type == .k8s, path.dotted == "options.kubernetes.uri" {
            return changesKubernetesImage ? FixedRule.kubernetesURI : FixedRule.sameImage
        }
        switch layer.type {
        case .os: return ImpactTable.rule(forOSValue: path)
        case .k8s: return ImpactTable.rule(forKubernetesValue: path, of: distribution)
        case .cni, .csi, .addon: return FixedRule.packValue
        }
    }

    /// Returns the rule for another version of a layer's pack.
    func ruleForVersion(of layer: LayerType) -> ImpactRule {
        switch layer {
        case .os: rule(forImage: FixedRule.osVersion)
        case .k8s:
            changesImage && isImageInput("system.kubernetes.version")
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

    /// Whether the image reference interpolates the value, one of its ancestors, or one of its descendants.
    private func isImageInput(_ value: String) -> Bool {
        imageInputs.contains { input in
            input == value || value.hasPrefix(input + ".") || input.hasPrefix(value + ".")
        }
    }
}
