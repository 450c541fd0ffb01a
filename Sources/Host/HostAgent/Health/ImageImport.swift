import Effects
import HostStateMachine
import HostStorage
import Logging

/// The import of the container images that ship with a Kubernetes image or a system. `corbel-images.service` imports
/// those of the active ones, and the agent those of the next.
struct ImageImport: Sendable {
    private static let service = "corbel-images"
    private static let program = "/usr/lib/corbel/import-images"
    /// How long an import may take, as in the service's unit. Several gigabytes take long on a slow disk.
    static let timeout = Duration.seconds(3600)

    let effects: HostEffects
    let logger: Logger

    /// Waits until the import of this boot has ended. kubelet starts only after it, and without kubelet the host's
    /// tasks could neither configure nor validate the host.
    func waitUntilDone() async throws {
        let deadline = effects.time.uptime + Self.timeout
        var isAnnounced = false
        while effects.time.uptime < deadline, await !hasEnded() {
            if !isAnnounced { logger.notice("waiting for the import of the OS image's container images") }
            isAnnounced = true
            try await effects.time.sleep(for: .seconds(1))
        }
    }

    private func hasEnded() async -> Bool {
        do {
            switch try await effects.services.state(of: Self.service) {
            case .active, .failed: return true
            case .activating, .deactivating: return false
            case .inactive:
                // The service remains active after the import, so it has not run yet. A start returns once it has.
                try await effects.services.start(Self.service)
                return true
            }
        } catch {
            // systemd may respond late or not at all while the machine starts, or while the import keeps the disk busy.
            return (error as? EffectError)?.code == .notFound
        }
    }

    /// Imports the images of a Kubernetes image that is not active yet, unless containerd has them.
    func importFrom(_ image: KubernetesImages.Mounted) async throws {
        let command = Command(Self.program, ["--next", image.archives], timeout: Self.timeout)
        let result = try await effects.commands.run(command)
        guard result.isSuccess else {
            throw HostFailure(
                .commandFailed, "cannot import the container images of the new Kubernetes: \(result.failureReason)")
        }
    }

    /// Imports the images of the system in the slot that is not booted, unless containerd has them.
    func importFromInactiveSlot() async throws {
        let result: CommandResult
        do {
            result = try await effects.inactiveSlot.run(Command(Self.program, ["--next"], timeout: Self.timeout))
        } catch let error as EffectError where error.code == .notFound {
            return logger.info("no container images to import", metadata: ["error": "\(error.message)"])
        }
        guard result.isSuccess else {
            throw HostFailure(
                .commandFailed, "cannot import the container images of the new OS image: \(result.failureReason)")
        }
    }
}
