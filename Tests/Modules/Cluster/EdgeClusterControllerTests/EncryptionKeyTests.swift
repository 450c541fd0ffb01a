import ControllerTestSupport
import CorbelAPI
import Testing

@testable import EdgeClusterController

@Suite("A user's own EncryptionConfiguration")
struct EncryptionKeyTests {
    private static func text(_ keys: String) -> String {
        "kind: EncryptionConfiguration\nresources:\n- resources: [secrets]\n  providers:\n  - aescbc:\n      keys:\n"
            + keys.map { "      - name: \($0.lowercased())\n        secret: hush\($0)=\n" }.joined()
    }

    private static func keys(_ text: String) -> EncryptionKeys { EncryptionKeys(in: [[["content": .string(text)]]]) }

    @Test(
        "Keys change only in Kubernetes' order of steps",
        arguments: [
            ("a", "ab", nil), ("ab", "ba", nil), ("ba", "b", nil), ("a", "ba", "the aescbc key b is new"),
            ("a", "b", "the aescbc key a is in use"), ("ba", "a", "the aescbc key b is in use"),
            ("a", "A", "the aescbc key a is in use"),
        ] as [(String, String, String?)])
    func steps(from: String, to: String, expected: String?) {
        let problem = Self.keys(Self.text(from)).problem(changingTo: Self.keys(Self.text(to)), isRevert: false)
        #expect(problem.map { String($0.prefix { $0 != "," }) } == expected)
        #expect(problem?.contains("hush") != true)
    }

    @Test(
        "The notation does not matter",
        arguments: [
            #"{"kind":"EncryptionConfiguration","resources":"#
                + #"[{"providers":[{"aescbc":{"keys":[{"secret":"husha=","name":"a"}]}}]}]}"#,
            text("a").replacing("secret: ", with: "secret: >-\n          "),
            "cat > /etc/keys << EOF\n\(text("a"))EOF", Base64.encode(Array(text("a").utf8)),
            "kind: EncryptionConfiguration\nproviders:\n# - identity: {}\n"
                + "- aescbc: {keys: [{name: 'a', secret: husha=}]}",
        ])
    func notations(text: String) {
        let (found, expected) = (Self.keys(text), Self.keys(Self.text("a")))
        #expect(found.problem(changingTo: expected, isRevert: true) == nil)
        #expect(expected.problem(changingTo: found, isRevert: true) == nil)
    }

    @Test("The same secret in another provider is another key")
    func providers() {
        let other = Self.keys(Self.text("a").replacing("aescbc", with: "secretbox"))
        #expect(Self.keys(Self.text("a")).problem(changingTo: other, isRevert: false) != nil)
    }

    @Test("A rotation completes, and no revert drops its key")
    func rotation() {
        var world = TestWorld(controlPlane: ["a", "b", "c"]) { $0.json["spec", "userDataFrom"] = ["name": "hosts"] }
        func write(_ keys: String) {
            let document: JSONValue = ["write_files": [["path": "/etc/keys", "content": .string(Self.text(keys))]]]
            var secret = world.hub.get(Secret.self, "hosts") ?? Secret(namespace: "site", name: "hosts")
            secret.json["data"] = ["userData": .string(Base64.encode(document.encoded))]
            world.hub.put(secret)
            world.run(rounds: 5)
        }
        func complete(_ keys: String) {
            write(keys)
            #expect(world.update?.phase == .pendingApproval, "\(keys)")
            world.approve()
            world.run(rounds: 200) { $0.edgeCluster.openUpdates.isEmpty }
            world.run(rounds: 5)
        }
        write("a")
        world.run { $0.edgeCluster.phase == .running }
        let first = world.hub.get(ClusterRevision.self, world.edgeCluster.latestRevision ?? "")
        complete("ab")
        let second = world.hub.get(ClusterRevision.self, world.edgeCluster.latestRevision ?? "")
        world.edit { $0.spec["revert"] = ["from": .string(second?.digest ?? ""), "to": .string(first?.digest ?? "")] }
        world.run(rounds: 5)
        #expect(world.edgeCluster.condition(.profilesResolved)?.message.contains("would drop the aescbc key b") == true)
        #expect(world.edgeCluster.openUpdates == [])
        world.edit { $0.spec["revert"] = nil }
        complete("ba")
        write("b")
        #expect(world.update?.plan.warnings.map { $0.reason } == [.encryptionKeyDropped])
    }
}
