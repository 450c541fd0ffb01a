import CloudConfig
import CorbelAPI
import Digests

/// An action whose changes a host records in ``Originals``.
struct ChangeOwner: Sendable {
    /// Where a plan comes from.
    struct Source: Sendable {
        let origin: StageSource.Origin
        var isPerInstance = false
    }

    /// When the action runs. Its ID starts with this.
    enum Occasion: String, Sendable {
        case boot, reconcile
        case setup = "once-setup"
        case upgrade = "once-upgrade"
    }

    /// Hosts store it, so it must not depend on the release, or on the position of the step.
    let id: String
    let action: StageAction
    let stage: StageName
    let kind: FileChange.Kind
    let paths: [String]

    /// Returns `nil` for an action that is never undone.
    init?(_ action: StageAction, of step: StageStep, in stage: StageName, from source: Source) {
        guard let change = action.change, let occasion = Self.occasion(of: stage, from: source) else { return nil }
        // The removal of any other stage comes with a boot, which clears these.
        let cleared = stage == .reconcile ? [] : ["/proc/", "/run/"]
        paths = (stage.isChroot ? change.chrootPaths : change.paths).filter { path in
            !cleared.contains { path.hasPrefix($0) }
        }
        if paths.isEmpty { return nil }
        var parts = [stage.rawValue, change.kind.rawValue] + change.paths + change.detail
        // With another ID, the former action is undone. That is right only if the changed one then runs.
        if stage == .reconcile || BootStages.all.contains(stage) {
            parts += step.conditions.flatMap(Self.identity)
            if change.kind == .edit { parts += Self.parameters(of: action) }
        }
        let digest = SHA256Digest.hexadecimal(of: JSONValue(parts).encoded).prefix(32)
        id = "\(occasion.rawValue)-\(source.origin.rawValue)-\(digest)"
        kind = change.kind
        self.action = action
        self.stage = stage
    }

    /// Returns those of a document.
    static func all(in document: StageSource) throws -> [ChangeOwner] {
        let data = try document.userData()
        return all(in: data.perInstance, from: Source(origin: document.origin, isPerInstance: true))
            + all(in: data.perBoot, from: Source(origin: document.origin))
    }

    private static func all(in plan: StagePlan, from source: Source) -> [ChangeOwner] {
        StageName.allCases.flatMap { stage in
            plan.steps(for: stage).flatMap { step in
                step.actions.compactMap { ChangeOwner($0, of: step, in: stage, from: source) }
            }
        }
    }

    private static func occasion(of stage: StageName, from source: Source) -> Occasion? {
        switch stage {
        case .rootfs, .initramfs, .fs, .network, .boot: source.isPerInstance ? .setup : .boot
        case .reconcile: .reconcile
        // What the installer writes is a part of a new host.
        case .beforeInstall, .afterInstallChroot, .afterInstall: source.origin == .host ? nil : .setup
        case .beforeUpgrade, .afterUpgradeChroot, .afterUpgrade: .upgrade
        // These are meant to outlast their document.
        case .beforeReset, .afterResetChroot, .afterReset: nil
        }
    }

    private static func identity(of condition: StageStep.Condition) -> [String] {
        switch condition {
        case .succeeds(let action): parameters(of: action)
        case .prints(_, let pattern): [pattern]
        }
    }

    /// Returns the arguments and the input, without the script.
    private static func parameters(of action: StageAction) -> [String] {
        let names = Dictionary(uniqueKeysWithValues: action.input.values.map { ($0.name, $0.name) })
        return Array(action.arguments.dropFirst(3)) + [SHA256Digest.hexadecimal(of: action.input.expanded(with: names))]
    }
}
