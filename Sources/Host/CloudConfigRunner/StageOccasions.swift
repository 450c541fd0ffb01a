import CloudConfig
public import CorbelAPI
import Effects
public import HostStateMachine
public import HostStorage
public import Logging

/// The occasions on which the running agent runs stages, or arranges that the next boot does.
public struct StageOccasions: Sendable {
    /// How long the stages that systemd starts may take together: their units' limits, and the wait for the network.
    private static let bootTimeout = Duration.seconds(3000)

    private let effects: HostEffects
    private let stages: HostStages

    private var boot: BootStages { stages.boot }
    private var changes: SlotChanges { SlotChanges(files: effects.files, commands: effects.commands) }
    private var logger: Logger { stages.logger }

    public init(effects: HostEffects, dataDirectory: String, logger: Logger) {
        self.effects = effects
        stages = HostStages(
            files: effects.files, commands: effects.commands, logger: logger, dataDirectory: dataDirectory)
    }

    public func hasOwnUserData() async throws -> Bool { try await !stages.ownSources().isEmpty }

    // MARK: Boots

    /// Records that the agent runs, and which stages the next boot can skip: the host's own user data may have changed.
    public func agentDidStart(in slot: Slot) async {
        await logging("cannot update the stages of the next boot") {
            try await boot.recordAgentStart()
            if try await boot.isOnTrial(slot) { return }
            try await boot.replace(with: boot.documents(of: slot), own: stages.ownSources(), in: slot)
        }
    }

    /// Waits until the stages of this boot have ended. Tasks and `reconcile` build on them.
    public func waitForBoot() async throws {
        let deadline = effects.time.uptime + Self.bootTimeout
        // A record that cannot be read must not keep the host from rolling back.
        while let stage = try? await boot.pendingStage() {
            guard effects.time.uptime < deadline else {
                return await logging("cannot record a failed stage") {
                    try await boot.record(stage, failure: "systemd has not run the stage \(stage.rawValue)")
                }
            }
            try await effects.time.sleep(for: .milliseconds(500))
        }
    }

    /// Makes these the stages of the next boot of the running system.
    public func propose(_ documents: StageDocuments) async throws {
        try await boot.propose(documents, own: stages.ownSources(), for: effects.slots.bootedSlot())
    }

    /// Writes the new and edited files of the stages that Kubernetes' settings name, or whose directory they name. A
    /// new host runs its stages first, but an update applies the settings before the boot that runs them.
    public func provideFiles(namedIn settings: JSONValue, from documents: StageDocuments) async throws {
        let named = settings.encodedText.matches(of: /["=](\/[^",]*[^",\/])/).map(\.output.1)
        if named.isEmpty { return }
        let isNamed = { (path: String) in named.contains { "\(path)/".hasPrefix("\($0)/") } }
        // A rollback must not apply a patch of the revision that has failed.
        try await stages.reconciler.reconcile([.boot, .reconcile], with: documents.sources, only: isNamed)
        try await stages.writeFiles(from: documents.sources, isNeeded: isNamed)
    }

    /// Ends the trial of new stages once no task is in progress that could still roll them back.
    public func observe(_ report: HostReport) async {
        guard report.task?.phase.isFinal ?? true else { return }
        await logging("cannot confirm the new stages") { try await boot.confirm(report.booted) }
        if report.booted == report.committed { await logging("cannot confirm the slot's units", changes.endTrial) }
    }

    /// Runs `reconcile`, and removes the users and keys that no document has any more. A failure counts against the
    /// host's health until the next run succeeds.
    ///
    /// - Parameter keys: The cluster's SSH keys; `nil` on a host without a cluster.
    public func reconcile(_ documents: StageDocuments, administratorKeys keys: [String]? = nil) async throws {
        let administratorKeys = keys ?? []
        try await stages.recording(.reconcile) {
            if keys != nil { try await stages.removeProvisionedKeys() }
            let sources = try await stages.ownSources() + documents.sources
            // The steps of this boot stay until the next one. The upgrade stages may be those of the next revision.
            if let started = try? await boot.documents().sources {
                let occasions: [ChangeOwner.Occasion] = keys == nil ? [.reconcile] : [.reconcile, .boot, .setup]
                try await stages.reconciler.reconcile(occasions, with: sources + started)
            }
            do {
                try await stages.run(.reconcile, from: sources)
            } catch let failure as HostFailure {
                // A failing step must not keep a removed key valid.
                try await reconcileAccess(sources, administratorKeys)
                throw failure
            }
            try await reconcileAccess(sources, administratorKeys)
        }
    }

    /// Throws ``HostFailure`` if the last attempt to undo a removed step has failed.
    public func confirmUndone() async throws {
        guard let reason = try? await effects.files.read(stages.reconciler.failurePath, limit: 4096) else { return }
        throw HostFailure(.stageFailed, "cannot undo a removed step: \(String(repairing: reason))")
    }

    /// Does the second half of ``reconcile(_:administratorKeys:)``.
    public func reconcileAccess(_ documents: StageDocuments, administratorKeys: [String]) async throws {
        try await reconcileAccess(stages.ownSources() + documents.sources, administratorKeys)
    }

    private func reconcileAccess(_ sources: [StageSource], _ administratorKeys: [String]) async throws {
        let plans = try sources.flatMap { try $0.allPlans() } + [StagePlan(administratorKeys: administratorKeys)]
        try await AccessReconciler(files: effects.files, commands: effects.commands, logger: logger).reconcile(plans)
    }

    // MARK: New systems

    /// Runs the stages around the writing of the spare slot. The installer has run the install stages of the host's
    /// own user data.
    public func run(_ occasion: SlotOccasion, of documents: StageDocuments) async throws {
        let own = try await stages.ownSources()
        switch occasion {
        case .beforeInstall: try await stages.run(.beforeInstall, from: documents.sources)
        case .beforeUpgrade: try await stages.run(.beforeUpgrade, from: own + documents.sources)
        case .afterInstall:
            try await prepareSpareSlot(documents, own: own)
            try await runInSpareSlot(.afterInstallChroot, from: documents.sources)
            try await stages.run(.afterInstall, from: documents.sources)
        case .afterUpgrade:
            try await prepareSpareSlot(documents, own: own)
            try await runInSpareSlot(.afterUpgradeChroot, from: own + documents.sources)
            try await stages.run(.afterUpgrade, from: own + documents.sources)
        }
    }

    private func prepareSpareSlot(_ documents: StageDocuments, own: [StageSource]) async throws {
        let slot = try await effects.slots.bootedSlot().other
        // Only a good slot prepares the other, which must get its units in any case.
        try await changes.endTrial()
        // The boot loader's trial of the slot covers its stages too.
        try await boot.replace(with: documents, own: own, in: slot)
        // Without the label, `start-system` discards the slot's changes to /etc. If the slot already had the image,
        // they are those of its earlier stages, which may have failed.
        try await effects.files.remove("\(boot.dataDirectory)/system/\(slot.rawValue)/label")
    }

    private func runInSpareSlot(_ stage: StageName, from sources: [StageSource]) async throws {
        guard sources.contains(where: { $0.hasSteps(in: stage) }) else { return }
        let command = Command("/usr/lib/corbel/stages", ["enter", stage.rawValue], timeout: .seconds(3600))
        let result = try await effects.inactiveSlot.run(command)
        guard result.isSuccess else {
            throw HostFailure(.stageFailed, String(result.failureReason.trimmingPrefix("error: ")))
        }
        // The steps do not run again after a power cut.
        _ = try await effects.commands.run(Command("sync", timeout: .seconds(300)))
    }

    // MARK: Joining and leaving

    /// Runs the install stages of the cluster that the host joins, and proposes its boot stages, unless the system has
    /// started with them.
    ///
    /// - Returns: Whether the host must reboot first, after which the call is repeated.
    public func join(_ all: StageDocuments) async throws -> Bool {
        let documents = all.forBoot
        let isProposed = try await boot.documents(of: effects.slots.bootedSlot()) == documents
        let (hasStarted, hasFallenBack) = (try await boot.documents() == documents, try await boot.hasFallenBack())
        let failure = try await boot.failure()
        if hasStarted || isProposed && hasFallenBack {
            if let failure { throw HostFailure(.stageFailed, failure) }
            return false
        }
        var limited = documents
        limited.accessLimit = all.accessLimit
        let sources = limited.sources
        if !isProposed {
            for stage in [StageName.beforeInstall, .afterInstallChroot, .afterInstall] {
                try await stages.run(stage, from: sources)
            }
            try await propose(documents)
        }
        // Only a boot puts stages on trial, and only another boot clears the failure of this one.
        let hasSteps = BootStages.all.contains { stage in sources.contains { $0.hasSteps(in: stage) } }
        if hasSteps || failure != nil || !documents.persistentPaths.isEmpty { return true }
        try await boot.adopt(documents)
        return false
    }

    /// Runs the reset stages around `body`. Their failures are only logged: a reset cannot be rolled back.
    public func reset(_ documents: StageDocuments, around body: () async throws -> Void) async throws {
        try await runIgnoringFailures([.beforeReset], of: documents)
        try await body()
        try await runIgnoringFailures([.afterResetChroot, .afterReset], of: documents)
        await logging("cannot remove the cluster's users and keys") {
            try await reconcileAccess(stages.ownSources(), [])
        }
        // The next boot undoes the other stages.
        await logging("cannot undo the stage reconcile") {
            try await stages.reconciler.reconcile([.reconcile], with: stages.ownSources())
        }
        try await forgetCluster()
    }

    /// Removes the stages of the host's cluster from both slots.
    public func forgetCluster() async throws {
        // Without its own user data, the next boot skips too much, but only until the agent has started again.
        let own = (try? await stages.ownSources()) ?? []
        let booted = try await effects.slots.bootedSlot()
        try await boot.replace(with: StageDocuments(), own: own, in: booted.other)
        if try await boot.isOnTrial(booted) {
            // As in a rollback, the next boot then restores /etc.
            try await boot.propose(StageDocuments(), own: own, for: booted)
        } else {
            try await boot.replace(with: StageDocuments(), own: own, in: booted)
        }
        try await boot.adopt(StageDocuments())
        try await boot.record(.reconcile, failure: nil)
    }

    private func runIgnoringFailures(_ names: [StageName], of documents: StageDocuments) async throws {
        for stage in names {
            await logging("a stage of the reset failed") {
                try await stages.run(stage, from: stages.ownSources() + documents.sources)
            }
            try Task.checkCancellation()
        }
    }

    /// Runs `body`, and only logs its failure.
    public func logging(_ message: Logger.Message, _ body: () async throws -> Void) async {
        do {
            try await body()
        } catch {
            logger.warning(message, metadata: ["error": "\(error)"])
        }
    }
}
