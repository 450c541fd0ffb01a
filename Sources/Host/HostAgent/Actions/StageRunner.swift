import CorbelAPI
import Digests
import Effects
import HostStateMachine
import Logging

/// A host's stages: first those of the profile's operating-system layer, then those of the user data.
struct HostStages: Sendable, Hashable {
    /// The `stages` of the profile's operating-system layer.
    var profile: JSONValue?
    /// The cluster's user data, parsed.
    var userData: JSONValue?
}

/// Runs the boot stages once per boot, the `reconcile` stage on every call, and the keys of cloud-init once per
/// document and system.
///
/// As with Kairos, a failure in a stage never stops the host: it is logged, and the next step runs.
struct StageRunner: Sendable {
    /// The boot stages that run while the agent is up, in order.
    private static let bootStages: [StageName] = [.rootfs, .initramfs, .fs, .network, .boot]

    let effects: HostEffects
    let steps: StepRunner
    let logger: Logger

    /// The file with the ID of the boot whose stages have run. The ID is compared even though `/run` is empty after a
    /// boot.
    static let bootMarker = "/run/corbel/boot-stages"
    /// The file with the digest of the user data that the system has applied. Rewriting the slot removes it.
    static let systemMarker = "/etc/corbel/user-data"

    /// - Parameter isFirst: Whether the host is joining its cluster. The boot stages then run again, since any earlier
    ///   ones belonged to another cluster.
    func run(_ stages: HostStages, isFirst: Bool = false) async throws {
        let profile = profilePlan(stages)
        let userData = userData(stages)
        let boot = Array(try await effects.power.bootID().utf8)
        let isNewBoot = try await !hasMarker(Self.bootMarker, boot)
        if isFirst || isNewBoot {
            try await runBoot(profile, userData, stages)
            try await writeMarker(Self.bootMarker, boot)
        }
        try await steps.run(profile.steps(for: .reconcile))
        if let userData { try await steps.run(userData.perBoot.steps(for: .reconcile)) }
    }

    /// Runs the boot stages. In each, the profile's steps run first, so the user data takes precedence.
    private func runBoot(_ profile: StagePlan, _ userData: UserData?, _ stages: HostStages) async throws {
        let document = Array(SHA256Digest.hexadecimal(of: stages.userData?.encoded ?? []).utf8)
        let isNewDocument = try await !hasMarker(Self.systemMarker, document)
        for stage in Self.bootStages {
            try await steps.run(profile.steps(for: stage))
            guard let userData else { continue }
            if isNewDocument { try await steps.run(userData.perInstance.steps(for: stage)) }
            try await steps.run(userData.perBoot.steps(for: stage))
        }
        guard userData != nil, isNewDocument else { return }
        // Commands do not sync what they write, and these will not run again: a power cut would leave empty files.
        try await steps.run([HostStep("sync the disk", .run(["sync"], timeout: .seconds(300)), mayFail: true)])
        try await writeMarker(Self.systemMarker, document)
    }

    private func profilePlan(_ stages: HostStages) -> StagePlan {
        guard let profile = stages.profile else { return StagePlan() }
        do {
            return try StagePlan.parse(StagePlan.withoutUnknownStages(["stages": profile]))
        } catch {
            logger.warning("ignoring invalid stages in the profile", metadata: ["error": "\(error)"])
            return StagePlan()
        }
    }

    /// Returns the parsed user data. The hub has validated it, so a parse error means that the hub is newer.
    private func userData(_ stages: HostStages) -> UserData? {
        guard let document = stages.userData else { return nil }
        do {
            return try UserData(StagePlan.withoutUnknownStages(document))
        } catch {
            logger.warning("ignoring invalid user data", metadata: ["error": "\(error)"])
            return nil
        }
    }

    private func hasMarker(_ path: String, _ content: [UInt8]) async throws -> Bool {
        guard try await effects.files.exists(path) else { return false }
        return try await effects.files.read(path, limit: 4096) == content
    }

    /// Records that stages have run. Throws if the agent is shutting down, so that interrupted stages run again.
    private func writeMarker(_ path: String, _ content: [UInt8]) async throws {
        try Task.checkCancellation()
        try await effects.files.makeDirectory(path.parentDirectory, mode: 0o700)
        try await effects.files.writeDurably(path, content, mode: 0o600)
    }
}
