import CorbelAPI

/// The rules that do not depend on the path of a value.
enum FixedRule {
    static let systemURI = ImpactRule(
        "system-uri", .repave,
        "options.system.uri, or a value that it is derived from: hosts write the new image to the other slot, then "
            + "reboot")
    static let sameImage = ImpactRule(
        "same-image", .noOp, "another name or version for the image that hosts already have: nothing happens")
    static let firstARM64Image = ImpactRule(
        "arm64-added", .noOp, "the first image for ARM64: such hosts can join, and the others stay as they are")
    static let unused = ImpactRule("unused", .noOp, "a value that hosts do not use: nothing happens")
    static let joining = ImpactRule(
        "joining", .serviceRestart,
        "a value that hosts use only when they join: kubelet restarts host by host, but nodes keep the old value")
    static let certificateNames = ImpactRule(
        "certificate-names", .serviceRestart,
        "the names in a certificate: the control-plane hosts issue it again, and kubelet restarts host by host")
    static let certificateRenewal = ImpactRule(
        "certificate-renewal", .serviceRestart,
        "it applies to each certificate from its next renewal on: kubelet restarts host by host")
    static let clusterValue = ImpactRule(
        "k8s:cluster.*", .serviceRestart,
        "a value below cluster that hosts do not use: kubelet restarts host by host, but the value has no effect")
    static let osVersion = ImpactRule(
        "os-version", .repave,
        "another version of the OS pack: hosts write it to the other slot, then reboot")
    static let osPack = ImpactRule(
        "os-pack", .repave, "another OS pack: hosts write it to the other slot, then reboot")
    static let kubernetesVersion = ImpactRule(
        "k8s-version", .rollingUpgrade, "another Kubernetes version: hosts are drained and upgraded one by one")
    static let kubernetesURI = ImpactRule(
        "k8s-uri", .rollingUpgrade,
        "another Kubernetes image: hosts download it, then are drained and upgraded one by one, without a reboot")
    static let agentURI = ImpactRule(
        "agent-uri", .agentRestart, "another agent: it replaces the running one host by host, and pods keep running")
    static let kubernetesPack = ImpactRule(
        "k8s-pack", .repave, "another Kubernetes pack: every host is set up again")
    static let packVersion = ImpactRule(
        "pack-version", .noOp, "another version of a pack: its only effect is that of the objects that change")
    static let packValue = ImpactRule(
        "pack-value", .noOp, "a value of a pack: its only effect is that of the objects that change")
    static let packReplaced = ImpactRule(
        "pack-replaced", .noOp, "another pack: its only effect is that of the objects that change")
    static let layerAdded = ImpactRule("layer-added", .workloadRollout, "a new layer: its objects are applied")
    static let layerRemoved = ImpactRule("layer-removed", .workloadRollout, "a removed layer: its objects are pruned")
    static let created = ImpactRule("created", .repave, "a new cluster: hosts are set up from scratch")
    static let manifest = ImpactRule("manifest", .workloadRollout, "an object of a layer: it is applied")
    static let podTemplate = ImpactRule(
        "pod-template", .workloadRollout, "the pod template of a workload: its pods restart by its strategy")
    static let configuration = ImpactRule(
        "configuration", .workloadRollout, "a ConfigMap or a Secret: the pods of all layers that read it restart")
    static let objectDeleted = ImpactRule(
        "object-deleted", .workloadRollout,
        "an object that the layer no longer has: it is deleted if the layer is known to have created it, and it "
            + "holds no volume")
    static let objectAmended = ImpactRule(
        "object-amended", .workloadRollout,
        "an object that existed before the layer: it stays, and gets its earlier values back unless it is a "
            + "CustomResourceDefinition or uses a volume")
    static let addOnDeleted = ImpactRule(
        "add-on-deleted", .workloadRollout, "a part of a cluster add-on that the layer has created: it is deleted")
    static let originUnknown = ImpactRule(
        "origin-unknown", .workloadRollout,
        "an object that the layer may not have created: it stays until you delete it; if it is a workload, the "
            + "layer's deletion hooks do not run")
    static let volumeKept = ImpactRule(
        "volume-kept", .noOp, "deleting it would delete the data of a volume: it stays until you delete it")
    static let volumeSize = ImpactRule(
        "volume-size", .workloadRollout,
        "another size of a volume: PersistentVolumeClaims expand if their StorageClass allows it, and never shrink; "
            + "a StatefulSet is replaced without its pods")
    static let objectInUse = ImpactRule(
        "object-in-use", .noOp, "an object that a layer or the cluster needs: it stays")
    static let objectKept = ImpactRule(
        "object-kept", .noOp, "an object with helm.sh/resource-policy: keep: it stays until you delete it")
    static let holderKept = ImpactRule(
        "holder-kept", .noOp, "deleting it would delete other objects too: it stays until you delete it")
    static let readinessProbes = ImpactRule(
        "ready-to-proceed", .noOp, "a readiness probe: it applies from the next rollout on")
    static let volumeSnapshots = ImpactRule(
        "volume-snapshots", .noOp, "a policy for VolumeSnapshots: those that a removed policy has taken stay")
    static let installPriority = ImpactRule(
        "install-priority", .noOp, "the installation order: it takes effect when layers are next applied")
    static let imageDigest = ImpactRule(
        "image-digest", .workloadRollout, "the image that hosts get from the hub when they next pull this tag")
    static let resources = ImpactRule("resources", .noOp, "what a pack needs at least: only plans check it")
    static let valuesText = ImpactRule("values-text", .noOp, "comments or notation: the values are the same")

    static func hook(at events: [String]) -> ImpactRule {
        ImpactRule("hook", .workloadRollout, "a hook of a chart: it runs at \(events.joined(separator: " and "))")
    }
}
