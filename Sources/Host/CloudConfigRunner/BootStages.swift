import CloudConfig
import CorbelAPI
public import Effects
public import HostStateMachine
import HostStorage

/// The stages that each slot boots with, and their outcome in this boot. The script `/usr/lib/corbel/stages` reads
/// these files before the agent runs. Stages may contain secrets, so only root can read them.
///
///     boot/<slot>/stages.json    the slot's documents, and the boot stages that have no steps
///     boot/<slot>/trial/         exists while they are new: the last good stages.json, a copy of the changes to /etc
///                                from before the first boot with the new ones, and a line in `tries` for each boot
///
///     /run/corbel/stages/
///         stages.json            the documents of this boot
///         <stage>                empty until the stage has ended; then removed, or the reason why it failed
///         trial, agent           this boot uses up a try; the agent has started in it
///         fallback               no tries are left, so this boot uses the last good documents
///         undo                   why a removed step has not been undone
///         persistent-paths       empty, or why a persistent path is not mounted
public struct BootStages: Sendable {
    /// The stages of a boot, in order.
    static let all: [StageName] = [.rootfs, .initramfs, .fs, .network, .boot]

    let files: any FileStore
    let dataDirectory: String
    let records: String

    public init(files: any FileStore, dataDirectory: String, records: String = "/run/corbel/stages") {
        self.files = files
        self.dataDirectory = dataDirectory
        self.records = records
    }

    private func file(of slot: Slot) -> String { "\(dataDirectory)/boot/\(slot.rawValue)/stages.json" }
    private func trial(of slot: Slot) -> String { "\(dataDirectory)/boot/\(slot.rawValue)/trial" }
    private func lastGood(of slot: Slot) -> String { trial(of: slot) + "/stages.json" }

    // MARK: Slots

    func documents(of slot: Slot) async throws -> StageDocuments { try await documents(at: file(of: slot)) }

    /// Replaces the stages of the booted slot. They are on trial until ``confirm(_:)``.
    ///
    /// - Parameter own: The host's own user data.
    func propose(_ documents: StageDocuments, own: [StageSource], for slot: Slot) async throws {
        let proposed = Self.content(documents, own: own)
        let current = try await read(file(of: slot)) ?? Self.content(StageDocuments(), own: own)
        if proposed == current { return }
        if try await !files.exists(lastGood(of: slot)) {
            try await files.remove(trial(of: slot))
            try await write(current, to: lastGood(of: slot))
        }
        try await files.remove(trial(of: slot) + "/tries")
        try await write(proposed, to: file(of: slot))
    }

    /// Replaces the stages of a slot without a trial of their own.
    func replace(with documents: StageDocuments, own: [StageSource], in slot: Slot) async throws {
        let content = Self.content(documents, own: own)
        if try await read(file(of: slot)) != content { try await write(content, to: file(of: slot)) }
        try await endTrial(of: slot)
    }

    /// Makes the stages of the booted slot the last good ones, if this boot has run them.
    func confirm(_ slot: Slot) async throws {
        if try await isOnTrial(slot), try await documents() == documents(of: slot) { try await endTrial(of: slot) }
    }

    func isOnTrial(_ slot: Slot) async throws -> Bool { try await files.exists(lastGood(of: slot)) }

    private func endTrial(of slot: Slot) async throws {
        // First, since a trial of which only some files are left would restore a part of /etc.
        try await files.remove(lastGood(of: slot))
        try await files.remove(trial(of: slot))
    }

    private static func content(_ documents: StageDocuments, own: [StageSource]) -> [UInt8] {
        let sources = own + documents.sources
        let skipped = all.filter { stage in !sources.contains { $0.hasSteps(in: stage) } }
        var json = documents.forBoot.json
        json["skipStages"] = JSONValue(skipped.map(\.rawValue))
        return json.encoded
    }

    // MARK: This boot

    /// Returns the documents whose boot stages run in this boot.
    func documents() async throws -> StageDocuments { try await documents(at: records + "/stages.json") }

    /// Records that the host has joined or left a cluster without a reboot.
    func adopt(_ documents: StageDocuments) async throws {
        if (try? await self.documents()) == documents.forBoot { return }
        try await write(documents.forBoot.json.encoded, to: records + "/stages.json")
    }

    func hasFallenBack() async throws -> Bool { try await files.exists(records + "/fallback") }

    /// Whether this boot is one of the first with new stages.
    public func isTrialBoot() async throws -> Bool { try await files.exists(records + "/trial") }

    /// Keeps the machine from restarting for lack of an agent.
    func recordAgentStart() async throws {
        if try await isTrialBoot() { try await write([], to: records + "/agent") }
    }

    /// - Parameter failure: Why the stage has failed; `nil` if it has succeeded.
    func record(_ stage: StageName, failure: String?) async throws {
        let path = "\(records)/\(stage.rawValue)"
        guard let failure else { return try await files.remove(path) }
        try await write(Array(failure.utf8.prefix(1000)), to: path)
    }

    /// Returns the first boot stage that has not ended yet.
    func pendingStage() async throws -> StageName? {
        for stage in Self.all where try await files.entry(at: "\(records)/\(stage.rawValue)")?.size == 0 {
            return stage
        }
        return nil
    }

    /// Returns why the first of these stages has failed, or why the boot has fallen back; `nil` if neither happened.
    func failure(among stages: [StageName] = Self.all) async throws -> String? {
        for name in ["fallback", "persistent-paths"] + stages.map(\.rawValue) {
            guard let bytes = try await read("\(records)/\(name)"), !bytes.isEmpty else { continue }
            return String(repairing: bytes).split(separator: "\n").joined(separator: " ")
        }
        return nil
    }

    public func health() async throws -> HealthSignal {
        if let failure = try await failure(among: Self.all + [.reconcile]) { return .failing(failure) }
        return try await pendingStage() == nil ? .healthy : .unknown
    }

    private func documents(at path: String) async throws -> StageDocuments {
        StageDocuments(json: try await read(path).map { try JSONValue(parsing: $0) } ?? [:])
    }

    private func read(_ path: String) async throws -> [UInt8]? {
        try await files.exists(path) ? files.read(path, limit: 8 << 20) : nil
    }

    private func write(_ content: [UInt8], to path: String) async throws {
        try await files.makeDirectory(path.parentDirectory, mode: 0o700)
        try await files.writeDurably(path, content, mode: 0o600)
    }
}
