import CorbelAPI
import Testing

@testable import HostAgent

@Suite("States of a host")
struct HostStateTests {
    private func state(_ version: String) -> HostState {
        HostState(revision: "r", osVersion: "1", osImage: "os:1", osDigest: "sha256:1", kubernetesVersion: version)
    }

    @Test(
        "In place, an upgrade checks the version of kubelet first only if it leads to an earlier one",
        arguments: [
            ("1.33.6", "1.33.7", false), ("1.33.6", "1.33.6", false), ("1.33.9", "1.33.10", false),
            ("1.33.10", "1.33.9", true), ("1.34.0", "1.33.9", true), ("1.34.0", "1.34.0-rc.1", true),
            ("", "1.33.6", false), ("1.33.6", "", false),
        ])
    func checksVersionOnlyForDowngrade(from: String, to: String, isChecked: Bool) {
        #expect(state(to).needsVersionCheck(after: state(from)) == isChecked)
    }
}
