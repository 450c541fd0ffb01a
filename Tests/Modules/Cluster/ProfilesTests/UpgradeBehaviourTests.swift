import CorbelAPI
import Profiles
import Revisions
import Testing

@testable import ClusterControllers
@testable import HostStateMachine

/// Follows each cell of the tables in Palette's "Edge Cluster Upgrade Behavior" from a profile to the steps of a host.
@Suite("Upgrade behaviour by the location of a change")
struct UpgradeBehaviourTests {
    struct Cell: Sendable, CustomTestStringConvertible {
        var layer: LayerType
        /// The layer's changed values. `X` is 1 before the change, and 2 after it.
        var values: String
        var impact: Impact
        var pack = "edge-k8s"
        var testDescription: String { "\(pack) \(layer.rawValue): \(values)" }
    }

    private static let image = "options: {system: {uri: 'r/a:1\(StackFixture.pin)'}}"
    private static let digestPrefix = String(repeating: "0", count: 63)
    private static let stages = [
        "rootfs", "initramfs", "boot", "fs", "network", "after-install", "after-install-chroot", "after-upgrade",
        "after-upgrade-chroot", "after-reset", "after-reset-chroot", "before-install", "before-upgrade", "before-reset",
        "reconcile",
    ]
    private static let options = [
        "registry", "repo", "k8sDistribution", "osName", "peVersion", "customTag", "osVersion",
    ]

    static var cells: [Cell] {
        var cells = [
            Cell(layer: .os, values: "options: {system.uri: 'r/a@sha256:\(digestPrefix)X'}", impact: .repave),
            Cell(layer: .os, values: "\(image)\npack: {a: X}", impact: .noOp),
            Cell(layer: .os, values: "\(image)\nproviderCredentials: {a: X}", impact: .noOp),
            Cell(layer: .k8s, values: "clientConfig: {a: X}", impact: .noOp),
            Cell(layer: .k8s, values: "pack: {a: X}", impact: .noOp),
            Cell(layer: .os, values: "\(image)\npack: {persistentPaths: [/etc/aX]}", impact: .reboot),
            Cell(layer: .k8s, values: "pack: {persistentPaths: [/etc/aX]}", impact: .reboot),
            Cell(layer: .k8s, values: "pack: {persistentPaths: [/var/lib/aX]}", impact: .noOp),
        ]
        let cluster = [
            "{config: {kubeletConfiguration: {maxPods: 10X}}}", "{config: {kubeProxyConfiguration: {oomScoreAdj: X}}}",
            "{config: {joinConfiguration: {nodeRegistration: {ignorePreflightErrors: [aX]}}}}", "{a: X}",
        ]
        cells += cluster.map { Cell(layer: .k8s, values: "cluster: \($0)", impact: .serviceRestart) }
        for stage in stages {
            for key in [stage, "\(stage).before", "\(stage).after"] {
                let values = "stages: {\(key): [{commands: [echo X]}]}"
                let impact: Impact = stage == "reconcile" ? .configReload : .reboot
                cells.append(Cell(layer: .os, values: "\(image)\n\(values)", impact: impact))
                cells.append(Cell(layer: .k8s, values: values, impact: impact))
            }
        }
        for option in options {
            let macro = "{{ .spectro.pack.edge-native-byoi.options.system.\(option) }}"
            for (uri, impact) in [("r/a:1\(StackFixture.pin)", Impact.noOp), ("r/a:\(macro)", .repave)] {
                let values = "options: {system.\(option): aX, system.uri: '\(uri)'}"
                cells.append(Cell(layer: .os, values: values, impact: impact))
            }
        }
        return cells + otherDistributions
    }

    /// The tables of K3s and RKE2 equal that of PXK-E, which Canonical Kubernetes follows too.
    private static var otherDistributions: [Cell] {
        let configs = [
            ("edge-k3s", "kubelet-arg: [v=X]"), ("edge-rke2", "kubelet-arg: [v=X]"),
            ("edge-canonical", "extra-node-kubelet-args: {'--v': X}"),
        ]
        return configs.flatMap { pack, config -> [Cell] in
            var rows: [(String, Impact)] = [
                ("cluster: {config: {\(config)}}", .serviceRestart), ("clientConfig: {a: X}", .noOp),
                ("pack: {a: X}", .noOp),
            ]
            for stage in stages {
                rows.append(
                    ("stages: {\(stage): [{commands: [echo X]}]}", stage == "reconcile" ? .configReload : .reboot))
            }
            return rows.map { Cell(layer: .k8s, values: $0.0, impact: $0.1, pack: pack) }
        }
    }

    private static let steps: [Impact: [TaskProgress.Step]] = [
        .repave: [.downloading, .writing, .importing, .prepared, .rebooting, .configuring, .validating],
        .reboot: [.prepared, .configuring, .rebooting, .validating],
        .serviceRestart: [.prepared, .configuring, .restarting, .validating],
        .configReload: [.prepared, .configuring, .validating],
    ]

    private func revision(_ cell: Cell, _ digit: String) throws -> ClusterRevision {
        let values = cell.values.replacing("X", with: digit)
        let fixture = StackFixture().with {
            $0.infra = $0.infra.replacing("edge-k8s", with: cell.pack)
            if cell.layer == .os { $0.osValues = values } else { $0.kubernetesValues = values }
            $0.respond = { _ in .text("sha256:\(Self.digestPrefix)\(digit)") }
        }
        return try #require(fixture.revision, "\(fixture.problems)")
    }

    @Test("The plan has the cell's impact, and the host takes the steps of that impact", arguments: cells)
    func planAndHostAgree(cell: Cell) throws {
        let (old, new) = (try revision(cell, "1"), try revision(cell, "2"))
        let plan = UpdatePlan(from: old, to: new, hosts: [], pools: [])
        #expect(plan.hasChanges && plan.impact == cell.impact)
        let task = HostTask(id: "t", type: plan.impact.taskType, target: new.hostState, epoch: 1, leaseTransitions: 0)
        let progress = TaskProgress(
            task: task, step: .prepared, previous: old.hostState,
            newSlot: old.hostState.osDigest == new.hostState.osDigest ? nil : .b, bootID: "")
        let steps = StepSequence(progress: progress, hasDatastoreMember: true).forward
        #expect((plan.impact.touchesHosts ? steps : nil) == Self.steps[cell.impact])
    }
}
