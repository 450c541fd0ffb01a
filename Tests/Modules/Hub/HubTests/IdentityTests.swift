import CorbelAPI
import Effects
import EffectsLinux
import Hub
import TestSupport
import Testing

@Suite("Hub identity", .timeLimit(.minutes(3)))
struct IdentityTests {
    @Test("The certificates of the server and the administrator are renewed in time, without a restart")
    func renewsWithoutRestart() async throws {
        let time = ShiftedClock(behind: .seconds(250 * 86_400))
        try await RunningHub.with(time: time) { hub in
            let first = try await certificate(of: hub)
            let kubeconfig = try await LinuxFiles().read(hub.kubeconfig, limit: 1 << 16)
            #expect(await time.waitForSleepers())
            time.pass(.seconds(3600))
            #expect(await time.waitForSleepers())
            #expect(try await certificate(of: hub) == first, "the certificate is valid for long enough")
            time.pass(.seconds(249 * 86_400))
            #expect(await time.waitForSleepers())
            #expect(try await certificate(of: hub) != first)
            #expect(try await LinuxFiles().read(hub.kubeconfig, limit: 1 << 16) != kubeconfig)
            #expect(try await hub.kubectl("get namespaces -o name").contains("namespace/default"))
        }
    }

    @Test("The kubeconfig of a hub that listens on all addresses uses the first name that clients can use")
    func kubeconfigUsesFirstExternalName() async throws {
        for (names, host) in [([], "127.0.0.1"), (["*.example.com", "localhost", "192.0.2.1"], "localhost")] {
            try await ScratchDirectory.with { directory in
                try await RunningHub.serve(
                    from: directory + "/data", host: "0.0.0.0", alternativeNames: names
                ) { ready in
                    let hub = RunningHub(
                        directory: directory, url: ready.url, kubeconfig: ready.kubeconfigPath)
                    #expect(ready.url.hasPrefix("https://\(host):"))
                    try await hub.kubectl("get namespaces")
                }
            }
        }
    }

    /// Returns the certificate of the server, as curl prints it.
    private func certificate(of hub: RunningHub) async throws -> String {
        try await hub.curl("/readyz", ["-w", "%{certs}\n"]).body
    }
}

/// The system's time, shifted into the past. Sleeps of an hour or more end only when the test lets time pass.
private struct ShiftedClock: TimeSource {
    private let clock = SystemClock()
    private let hours = ManualClock()
    private let behind: Duration

    init(behind: Duration) { self.behind = behind }

    var now: Timestamp { clock.now - behind + (hours.now - ManualClock.start) }
    var uptime: Duration { clock.uptime }

    func sleep(for duration: Duration) async throws {
        if duration < .seconds(3600) {
            try await clock.sleep(for: duration)
        } else {
            try await hours.sleep(for: duration)
        }
    }

    func pass(_ duration: Duration) { hours.pass(duration) }

    /// Waits until `HubIdentity.renew`, `SigningRequestCleaner`, `BlobCollector`, `ShellRecordings`, `HostKeyClaims`
    /// and `HistoryArchiver` sleep again.
    func waitForSleepers() async -> Bool { await hours.waitForSleepers(6) }
}
