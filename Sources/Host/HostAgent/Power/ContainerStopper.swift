import CorbelAPI
import Effects

/// Stops containers as the kubelet would, but leaves their Pods as they are, so that they start on the same host again.
struct ContainerStopper: Sendable {
    /// Unmounts the volumes of CSI drivers while their storage still works. One that hangs must not hold up the others.
    private static let unmountScript = """
        findmnt --raw --noheadings --output TARGET | grep -E 'kubernetes.io[~/]csi/|/volume-subpaths/' |
            xargs -r -n 1 -P 0 umount
        sync
        """

    let commands: any CommandRunner
    let time: any TimeSource

    /// - Throws: `EffectError` if containerd does not respond.
    func containers() async throws -> [RunningContainer] {
        var found: [RunningContainer] = []
        for id in try await runningIDs() {
            // It may have been removed meanwhile.
            guard let info = try? JSONValue(parsing: await ctr(["containers", "info", id])) else { continue }
            if let container = RunningContainer(info: info) { found.append(container) }
        }
        return found
    }

    /// Stops containers side by side. Each is killed at the end of its grace period, or after `limit`.
    func stop(_ containers: [RunningContainer], within limit: Duration) async throws {
        let start = time.uptime
        try await withThrowingTaskGroup(of: Void.self) { group in
            for container in containers {
                group.addTask { await signal(container, within: min(container.gracePeriod, limit)) }
            }
            var remaining = containers
            while !remaining.isEmpty {
                try await time.sleep(for: .seconds(1))
                let running = (try? await runningIDs()) ?? remaining.map(\.id)
                remaining.removeAll { !running.contains($0.id) }
                // Like the kubelet, leave two seconds between the signal and the kill.
                let overdue = remaining.filter { time.uptime - start >= min($0.gracePeriod, limit) + .seconds(2) }
                for container in overdue { _ = try? await ctr(["tasks", "kill", "--signal", "SIGKILL", container.id]) }
                remaining.removeAll(where: overdue.contains)
            }
            group.cancelAll()
        }
    }

    func unmountVolumes() async throws { _ = try await commands.run(Command("sh", ["-c", Self.unmountScript])) }

    /// A hook that fails does not keep a container from stopping, and a container that has exited takes no signal.
    private func signal(_ container: RunningContainer, within limit: Duration) async {
        if !container.preStop.isEmpty {
            _ = try? await ctr(["tasks", "exec", "--exec-id", "pre-stop", container.id] + container.preStop, limit)
        }
        _ = try? await ctr(["tasks", "kill", "--signal", container.stopSignal, container.id])
    }

    private func runningIDs() async throws -> [String] {
        let lines = String(repairing: try await ctr(["tasks", "list"])).split(separator: "\n")
        return lines.map { $0.split(separator: " ") }.filter { $0.last == "RUNNING" }.map { String($0[0]) }
    }

    private func ctr(_ arguments: [String], _ timeout: Duration = .seconds(15)) async throws -> [UInt8] {
        let command = Command("ctr", ["--namespace", "k8s.io"] + arguments, timeout: max(timeout, .seconds(1)))
        let result = try await commands.run(command)
        guard result.isSuccess else { throw EffectError(.ioError, "ctr: \(result.failureReason)") }
        return result.output
    }
}
