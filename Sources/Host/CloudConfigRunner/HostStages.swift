public import CloudConfig
public import CorbelAPI
import Digests
public import Effects
import HostDisk
import HostStateMachine
import HostStorage
public import Logging

/// Runs a stage from all documents that define it: the host's own user data, the profile, and the cluster's user data.
///
/// As in yip, the `.before` steps of all documents run first, and their `.after` steps last. The first step that fails
/// and is not optional ends the stage with a ``HostFailure`` that names the document, the stage and the step.
public struct HostStages: Sendable {
    /// The directory with the digest of each document whose cloud-init keys this system has applied. A new OS image
    /// starts without it.
    static let appliedDirectory = "/etc/corbel/applied"
    /// The stages that ``runAsStarted(_:)`` accepts: those that run without the agent.
    public static let standalone = BootStages.all + [.afterInstallChroot, .afterUpgradeChroot]

    private let files: any FileStore
    private let commands: any CommandRunner
    let logger: Logger
    let boot: BootStages

    private var runner: StageRunner { StageRunner(files: files, commands: commands, logger: logger) }
    var reconciler: ChangeReconciler {
        ChangeReconciler(files: files, commands: commands, logger: logger, failurePath: boot.records + "/undo")
    }

    static func marker(of origin: StageSource.Origin, in stage: StageName) -> String {
        "\(appliedDirectory)/\(origin.rawValue)-\(stage.rawValue)"
    }

    /// - Parameter dataDirectory: The directory with the host's own user data and the stages of its slots.
    public init(
        files: any FileStore, commands: any CommandRunner, logger: Logger, dataDirectory: String = "/var/lib/corbel"
    ) {
        boot = BootStages(files: files, dataDirectory: dataDirectory)
        self.files = files
        self.commands = commands
        self.logger = logger
    }

    /// Runs an install stage of a host's own user data.
    ///
    /// - Parameter userData: The whole document, as ``HostUserData`` reads it.
    public func run(_ stage: StageName, userData: JSONValue) async throws {
        let source = StageSource(origin: .host, document: try HostUserData(userData).cloudConfig)
        try await run(stage, from: [source])
    }

    /// Runs a stage of the documents that the system was started with, and records the outcome for the host's health.
    public func runAsStarted(_ stage: StageName) async throws {
        try await recording(stage) {
            var documents = try await boot.documents()
            // If the settings are damaged, the agent removes the access once it has fetched them again.
            let settings = try? await StateStore(directory: boot.dataDirectory, files: files).settings()
            documents.accessLimit = settings?.last?.access?.userData
            let cluster = documents.sources
            // The host's own install stages run only in the installer, which knows no cluster.
            let own = stage == .afterInstallChroot && !cluster.isEmpty ? [] : try await ownSources()
            // The spare slot shares directories with the running system, which still needs its files.
            if !stage.isChroot { try await reconciler.reconcile([.boot, .setup, .upgrade], with: own + cluster) }
            try await run(stage, from: own + cluster)
        }
    }

    /// Records the outcome of `body` as that of a stage.
    ///
    /// - Throws: ``HostFailure``, as `stageFailed` unless the task is cancelled.
    func recording(_ stage: StageName, _ body: () async throws -> Void) async throws {
        do {
            try await body()
        } catch {
            try Task.checkCancellation()
            let isNamed = (error as? HostFailure)?.kind == .stageFailed
            let message = isNamed ? "\(error)" : "stage \(stage.rawValue): \(error)"
            try await boot.record(stage, failure: message)
            throw HostFailure(.stageFailed, message)
        }
        try await boot.record(stage, failure: nil)
    }

    /// Removes the cluster's SSH keys from the user data of a provisioned machine. They could never be revoked there.
    func removeProvisionedKeys() async throws {
        guard var document = try await userDataFile.document(logger: logger) else { return }
        guard document["corbel", "provisioned"] == true, document["ssh_authorized_keys"] != nil else { return }
        document["ssh_authorized_keys"] = nil
        try await userDataFile.write(document)
    }

    /// Returns the paths that the host's own user data and its cluster make persistent in this boot.
    public func persistentPaths() async throws -> [String] {
        let own = try await ownUserData()?.install.persistentPaths ?? []
        return try await own + boot.documents().persistentPaths
    }

    /// Returns the host's own user data; empty if it has none.
    func ownSources() async throws -> [StageSource] {
        try await ownUserData().map { [StageSource(origin: .host, document: $0.cloudConfig)] } ?? []
    }

    private var userDataFile: RecoverableFile {
        RecoverableFile("\(boot.dataDirectory)/\(DiskContent.userDataFile)", files: files)
    }

    private func ownUserData() async throws -> HostUserData? {
        try await userDataFile.document(logger: logger).map { try HostUserData($0) }
    }

    /// - Throws: ``HostFailure``, as `stageFailed` unless the task is cancelled.
    func run(_ stage: StageName, from sources: [StageSource]) async throws {
        // Each OS image runs these stages for itself, so their files need not outlast it.
        let runsInEachSlot = stage == .reconcile || Self.standalone.contains(stage)
        guard runsInEachSlot, sources.contains(where: { $0.hasSteps(in: stage) }) else {
            return try await runSteps(stage, from: sources)
        }
        try await SlotChanges(files: files, commands: commands).attributing(to: stage) {
            try await runSteps(stage, from: sources)
        }
    }

    /// Runs only those actions of the boot stages and of `reconcile` that write a needed path, if that does not exist
    /// or the documents have edited it since the boot.
    func writeFiles(from sources: [StageSource], isNeeded: (String) -> Bool) async throws {
        let edited = try await recordEditedPaths(in: sources, isNeeded: isNeeded)
        for source in sources {
            let data = try source.userData()
            for (plan, isPerInstance) in [(data.perInstance, true), (data.perBoot, false)] {
                let origin = ChangeOwner.Source(origin: source.origin, isPerInstance: isPerInstance)
                for stage in BootStages.all + [.reconcile] {
                    for step in plan.steps(for: stage) {
                        var part = step
                        part.actions = try await due(step.actions, edited: edited, isNeeded)
                        // It may depend on another step. If it is really needed, its absence fails the update.
                        part.isOptional = true
                        if part.actions.isEmpty { continue }
                        try await runner.run(part, during: "stage \(stage.rawValue)") {
                            ChangeOwner($0, of: step, in: stage, from: origin)
                        }
                    }
                }
            }
        }
    }

    /// Returns the needed paths to which `sources` give other content than the boot did, and those of earlier calls,
    /// which a rollback has to write again. A file that a command may complete is left to the boot, which runs that.
    private func recordEditedPaths(in sources: [StageSource], isNeeded: (String) -> Bool) async throws -> Set<String> {
        func writes(in sources: [StageSource]) throws -> [ChangeOwner] {
            try sources.flatMap(ChangeOwner.all(in:)).filter { $0.kind == .replace && $0.stage != .reconcile }
        }
        let started = Dictionary(grouping: try writes(in: await boot.documents().sources), by: \.id)
        let commands = try commandText(of: sources)
        let listed = (try? await files.read(HostFile.editedListPath, limit: 1 << 20)) ?? []
        let earlier = Set(String(repairing: listed).split(separator: "\n").map(String.init))
        var all = earlier
        for write in try writes(in: sources) {
            guard let former = started[write.id]?.map(\.action.input), !former.contains(write.action.input) else {
                continue
            }
            for path in write.paths where isNeeded(path) && !commands.contains(path.parentDirectory) {
                let content = try? await files.read(path, limit: 1 << 20)
                if former.contains(where: { $0.expanded() == content }) { all.insert(path) }
            }
        }
        if all != earlier {
            let text = all.sorted().joined(separator: "\n")
            try await files.writeDurably(HostFile.editedListPath, Array(text.utf8), mode: 0o600)
        }
        return all
    }

    /// Returns the text of all boot actions whose changes are unknown, such as `commands`.
    private func commandText(of sources: [StageSource]) throws -> String {
        let steps = try sources.flatMap { try $0.allPlans() }.flatMap { BootStages.all.flatMap($0.steps(for:)) }
        return String(repairing: steps.flatMap(\.actions).filter { $0.change == nil }.flatMap { $0.input.expanded() })
    }

    private func due(
        _ actions: [StageAction], edited: Set<String>, _ isNeeded: (String) -> Bool
    ) async throws -> [StageAction] {
        var found: [StageAction] = []
        for action in actions {
            guard let path = action.change?.paths.first(where: isNeeded) else { continue }
            if try await !files.exists(path) || edited.contains(path) { found.append(action) }
        }
        return found
    }

    private func runSteps(_ stage: StageName, from sources: [StageSource]) async throws {
        for key in stage.keys {
            for source in sources {
                do {
                    if key == stage.rawValue { try await runCloudInit(stage, of: source) }
                    try await runner.run(stage, of: source.plan(under: key), from: .init(origin: source.origin))
                } catch {
                    // A step that the agent's shutdown interrupts has not failed.
                    try Task.checkCancellation()
                    throw HostFailure(.stageFailed, "in \(source.origin.title), \(error)")
                }
            }
        }
    }

    /// Runs the keys of cloud-init that belong to a stage. Most run once for each system, and again if any key changes.
    private func runCloudInit(_ stage: StageName, of source: StageSource) async throws {
        let keys = try source.cloudInit()
        try await runner.run(stage, of: keys.perBoot, from: .init(origin: source.origin))
        if keys.perInstance.steps(for: stage).isEmpty { return }
        let marker = Self.marker(of: source.origin, in: stage)
        let digest = Array(SHA256Digest.hexadecimal(of: source.cloudInitKeys.encoded).utf8)
        if try await files.exists(marker), try await files.read(marker, limit: 4096) == digest { return }
        try await runner.run(stage, of: keys.perInstance, from: .init(origin: source.origin, isPerInstance: true))
        // Commands do not sync what they write, and these will not run again: a power cut would leave empty files.
        _ = try await commands.run(Command("sync", timeout: .seconds(300)))
        try Task.checkCancellation()
        try await files.makeDirectory(Self.appliedDirectory, mode: 0o700)
        try await files.writeDurably(marker, digest, mode: 0o600)
    }
}
