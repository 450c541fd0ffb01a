import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import ResourceClient
import TestSupport
import Testing

@Suite("corbel hub rotate-keys", .timeLimit(.minutes(20)))
struct RotateKeysTests {
    @Test("The hub keeps its old keys until an absent host is abandoned, and then refuses the old kubeconfig")
    func replacesKeys() async throws {
        try await TestHub.run { hub in
            var host = try await hub.client.create(EdgeHost(namespace: "default", name: "away"), by: "test")
            host.certificateExpiry = SystemClock().now
            _ = try await hub.client.updateStatus(host, by: "test")
            func read(_ name: String) async throws -> String {
                String(repairing: try await LinuxFiles().read("\(hub.directory)/\(name)", limit: 1 << 20))
            }
            /// Waits until the hub has started again, which it shows with another kubeconfig.
            func restarted(after old: String) async throws -> String {
                while try await read("admin.kubeconfig") == old {
                    try await SystemClock().sleep(for: .milliseconds(50))
                }
                return try await read("admin.kubeconfig")
            }
            let names = ["pki/ca.pem", "pki/revisions.pem", "pki/tokens.key", "pki/hosts.pem"]
            var before: [String] = []
            for name in names { before.append(try await read(name)) }
            let first = try await read("admin.kubeconfig")
            try await hub.write("old", first)

            #expect(try await hub.corbel("hub", "rotate-keys", "--start").results.contains("default/away"))
            let second = try await restarted(after: first)
            #expect(try await hub.corbel("hub", "status", "--kubeconfig", "old").code == 0)
            let refusals = [
                (["--without-backup"], "do not trust the new CA yet: default/away"),
                (["--abandon", "default/awya"], "cannot abandon default/awya"),
                (["--abandon", "default/away"], "backup"),
            ]
            for (options, text) in refusals {
                let run = try await CommandLineRun(["hub", "rotate-keys", "--finish"] + options, in: hub.directory)
                #expect(run.code == 1 && run.progress.contains(text), "\(run)")
            }
            _ = try await hub.corbel(
                "hub", "rotate-keys", "--finish", "--abandon", "default/away", "--without-backup")
            _ = try await restarted(after: second)
            try await hub.write("between", second)
            #expect(try await hub.corbel("hub", "status", "--kubeconfig", "between").code == 0)
            for (name, old) in zip(names, before) {
                #expect(try await (read(name) == old) == (name == "pki/hosts.pem"))
            }
            #expect(try await hub.corbel("hub", "rotate-keys").results.contains("No rotation is in progress"))
            #expect(try await hub.corbel("hub", "status", "--kubeconfig", "old").code == 1)
        }
    }
}
