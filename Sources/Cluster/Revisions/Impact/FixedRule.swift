import CorbelAPI

/// The rules that do not depend on the path of a value.
enum FixedRule {
    static let systemURI = ImpactRule(
        "system-uri", .repave,
        "options.system.uri, or a value that it is derived from: hosts write the new image to the other slot, then "
            + "reboot")
    static let sameImage = ImpactRule(
        "same-image", .noOp, "another name or version for the image that hosts already have: nothing happens")
    static let unused = ImpactRule("unused", .noOp, "a value that hosts do not use: nothing happens")
    static let joining = ImpactRule(
        "joining", .noOp, "a value that hosts use only when they join: existing hosts are not affected")
    static let creating = ImpactRule(
        "creating", .noOp, "a value that is used only to create a cluster: this cluster is not affected")
    static let osVersion = ImpactRule(
        "os-version", .repave,
        "another version of the operating-system pack: hosts write it to the other slot, then reboot")
    static let osPack = ImpactRule(
        "os-pack", .repave, "another operating-system pack: hosts write it to the other slot, then reboot")
    static let kubernetesVersion = ImpactRule(
        "k8s-version", .rollingUpgrade, "another Kubernetes version: hosts are drained and upgraded one by one")
    static let kubernetesPack = ImpactRule(
        "k8s-pack", .repave, "another Kubernetes pack: every host is set up again")
    static let packVersion = ImpactRule(
        "pack-version", .workloadRollout, "another version of a pack: new images are pulled, pods restart")
    static let packValue = ImpactRule("pack-value", .workloadRollout, "a value of a pack: pods restart")
    static let packReplaced = ImpactRule(
        "pack-replaced", .workloadRollout, "another pack: its objects replace those of the old one")
    static let layerAdded = ImpactRule("layer-added", .workloadRollout, "a new layer: its objects are applied")
    static let layerRemoved = ImpactRule("layer-removed", .workloadRollout, "a removed layer: its objects are pruned")
    static let created = ImpactRule("created", .repave, "a new cluster: hosts are set up from scratch")
    static let manifest = ImpactRule(
        "manifest", .workloadRollout, "an object of a layer: it is applied, pods restart by their workload's strategy")
    static let readinessProbes = ImpactRule(
        "ready-to-proceed", .noOp, "a readiness probe: it applies from the next rollout on")
    static let installPriority = ImpactRule(
        "install-priority", .noOp, "the installation order: it takes effect when layers are next applied")
    static let valuesText = ImpactRule("values-text", .noOp, "comments or notation: the values are the same")
}
