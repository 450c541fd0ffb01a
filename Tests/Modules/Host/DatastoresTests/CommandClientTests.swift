import CorbelAPI
import Datastores
import Distributions
import Effects
import HostStateMachine
import TestSupport
import Testing

@Suite("Datastores that are reached through their programs")
struct CommandClientTests {
    private static let trustStore = "/var/snap/k8s/common/var/lib/k8sd/state/truststore"
    private static let twoMembers = "192.0.2.11:9000\n2dc1|192.0.2.11:9000|voter\nf3a0|192.0.2.12:9000|spare\n"

    private func client(_ name: String, _ commands: RecordedCommands) throws -> any Datastore {
        let files = MemoryFiles([
            "\(Self.trustStore)/a.yaml": "name: a\naddress: 192.0.2.11:6400\n",
            "\(Self.trustStore)/b.yaml": "name: b\naddress: 192.0.2.12:6400\n",
        ])
        let effects = DatastoreEffects(files: files, commands: commands, time: ManualClock()) { _ in
            throw StatusError(.invalid, "there is no gateway")
        }
        return try #require(Distributions.named(name)).datastore.client(at: "192.0.2.12", effects: effects)
    }

    @Test("The members of K3s have the names of their hosts")
    func readsEtcdctl() async throws {
        let output = """
            8e9e05c52164694d, started, host-1-0a1b2c3d, https://192.0.2.11:2380, https://192.0.2.11:2379, false
            1a, unstarted, , https://192.0.2.12:2380, , true
            """
        let status = #"[{"Status":{"leader":10276657743932975437}}]"#
        let commands = RecordedCommands { command in
            CommandResult(.exited(0), output: Array((command.arguments.contains("status") ? status : output).utf8))
        }
        let found = try await client("k3s", commands).membership()
        #expect(found.leader == "8e9e05c52164694d")
        #expect(
            found.members.map { "\($0.name) \($0.address) \($0.isVoter)" } == [
                "host-1 192.0.2.11 true", " 192.0.2.12 false",
            ])
    }

    @Test("A spare of dqlite has joined, and has no vote")
    func readsRoles() async throws {
        let found = try await client("canonical", RecordedCommands(.exited(0), output: Self.twoMembers)).membership()
        let status = try #require(found.status(of: "b", isHealthy: true))
        #expect(status.role == .spare && !status.isLearner)
        #expect(found.leader == "2dc1" && found.count(for: "a") == 1)
    }

    @Test("The leader of two is never removed by force, nor while the spare is down", arguments: [true, false])
    func protectsOnlyVoter(isSpareUp: Bool) async throws {
        let commands = RecordedCommands { command in
            let fails = !isSpareUp && command.arguments.last == ".describe 192.0.2.12:9000"
            return CommandResult(.exited(fails ? 1 : 0), output: Array(Self.twoMembers.utf8))
        }
        // The member is still listed afterwards.
        await #expect(throws: HostFailure.self) { try await client("canonical", commands).remove("2dc1", of: "a") }
        let removals = commands.lines.filter { $0.contains("remove") }
        #expect(removals.map { $0.hasSuffix("remove-node a --timeout=300s") } == (isSpareUp ? [true] : []))
    }
}
