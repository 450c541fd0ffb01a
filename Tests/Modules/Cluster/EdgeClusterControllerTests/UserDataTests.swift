import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import EdgeClusterController
import Testing

@Suite struct UserDataTests {
    private static let valid = #"{"write_files": [{"path": "/etc/motd", "content": "hush"}]}"#

    private func world(_ text: String?) -> TestWorld {
        var world = TestWorld(controlPlane: ["a", "b", "c"], workers: ["w"]) {
            $0.json["spec", "userDataFrom"] = ["name": "hosts"]
        }
        if let text { write(text, &world) }
        return world
    }

    private func write(_ text: String, _ world: inout TestWorld) {
        var secret = world.hub.get(Secret.self, "hosts") ?? Secret(namespace: "site", name: "hosts")
        secret.json["data"] = ["userData": .string(Base64.encode(Array(text.utf8)))]
        world.hub.put(secret)
    }

    /// Returns the parsed user data of a Secret.
    private func document(_ server: TestAPIServer, _ name: String) -> JSONValue? {
        let encoded = server.get(Secret.self, name)?.json["data", "userData"]?.stringValue
        return encoded.flatMap(Base64.decode).flatMap { try? JSONValue(parsing: $0) }
    }

    /// Returns the settings that a host reads for the revision that it runs.
    private func settings(of host: String, in world: TestWorld) -> HostSettings? {
        let secret = world.site.get(Secret.self, "edge-\(host)-bootstrap")
        let name = world.site.get(HostMachine.self, "edge-\(host)")?.running?.revision ?? ""
        return world.site.get(ClusterRevision.self, name).flatMap {
            secret.flatMap(HostSettings.init(in:))?.updated(to: $0, of: host, secret: secret)
        }
    }

    @Test("Every host finds the user data in its bootstrap Secret")
    func reachesHosts() throws {
        var world = world(Self.valid)
        world.run { $0.edgeCluster.phase == .running }
        #expect(world.edgeCluster.isTrue(.userDataValid))
        let expected = try JSONValue(parsing: Array(Self.valid.utf8))
        for host in ["a", "b", "c", "w"] {
            #expect(settings(of: host, in: world)?.userData == expected, "\(host)")
        }
        #expect(world.site.get(Secret.self, "hosts") == nil, "the original stays at the hub")
        #expect(world.pendingWrites(of: world.hub) == [])
        #expect(world.pendingWrites(of: world.site) == [])
    }

    @Test(
        "Invalid user data blocks the cluster, and is reported without its content",
        arguments: [
            (nil, "UserDataMissing", "the Secret hosts, which spec.userDataFrom names, does not exist"),
            ("{hush", "UserDataInvalid", "userData: invalid YAML at line 1, column 2"),
            (
                "#!/bin/sh\nhush", "UserDataInvalid",
                "must be cloud-config; put the commands of a script under `runcmd`"
            ),
            (#"{"hush": 1}"#, "UserDataInvalid", "userData.hush: Unsupported value"),
            (#"{"hostname": "-hush"}"#, "UserDataInvalid", "userData.hostname: Invalid value: must be a host name"),
            (#""hush""#, "UserDataInvalid", "userData: Invalid value: must be an object"),
        ])
    func invalidUserDataBlocksCluster(text: String?, reason: String, message: String) throws {
        var world = world(text)
        world.run(rounds: 5)
        #expect(world.hub.get(Cluster.self, "edge") == nil)
        let condition = try #require(world.edgeCluster.condition(.userDataValid))
        #expect(condition.status == .isFalse)
        #expect(condition.reason.rawValue == reason)
        #expect(condition.message.contains(message), "\(condition.message)")
        #expect(world.waitReasons.contains(reason))
        let status = world.edgeCluster.json["status"]?.encodedText ?? ""
        #expect(!status.replacing("userData.hush", with: "").contains("hush"))
        write(Self.valid, &world)
        world.run { $0.edgeCluster.phase == .running }
        #expect(world.edgeCluster.phase == .running)
        #expect(world.edgeCluster.isTrue(.userDataValid))
    }

    @Test("Changed user data reaches the hosts in an approved update, and invalid user data reaches none")
    func changesReachAllHosts() throws {
        var world = world(Self.valid)
        world.run { $0.edgeCluster.phase == .running }
        write(#"{"hostname": "next"}"#, &world)
        world.run(rounds: 5)
        write("{", &world)
        world.run(rounds: 5)
        #expect(world.edgeCluster.condition(.userDataValid)?.status == .isFalse)
        #expect(settings(of: "a", in: world)?.userData?["hostname"] == nil)
        #expect(world.update?.json.encodedText.contains(#""next""#) == false, "a plan shows no user data")
        world.approve()
        world.run(rounds: 200) { $0.update?.phase == .completed }
        world.setHosts(["w", "v"], pool: 1)
        world.run(rounds: 30) { $0.edgeCluster.json["status", "readyHosts"]?.intValue == 5 }
        #expect(settings(of: "v", in: world)?.userData == ["hostname": "next"])
        #expect(settings(of: "a", in: world)?.userData == ["hostname": "next"])
    }

    @Test("A key that is removed from the cluster loses its access without an approval")
    func removedKeyReachesHosts() {
        let key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + String(repeating: "A", count: 43)
        var world = TestWorld(controlPlane: ["a"]) { $0.sshAuthorizedKeys = [key] }
        world.run { $0.edgeCluster.phase == .running }
        for keys in [[key], []] {
            world.edit { $0.sshAuthorizedKeys = keys }
            world.run(rounds: 5)
            #expect(settings(of: "a", in: world)?.access?.sshAuthorizedKeys == keys)
        }
        world.edit { $0.sshAuthorizedKeys = ["github:someone"] }
        #expect(ClusterValidation.problems(of: world.edgeCluster).map(\.field) == ["spec.sshAuthorizedKeys[0]"])
    }

    @Test("The condition names the keys that have no effect")
    func reportsWarnings() {
        var world = world(#"{"k3s": {"enabled": true}}"#)
        world.run(rounds: 3)
        #expect(world.edgeCluster.isTrue(.userDataValid))
        #expect(world.edgeCluster.condition(.userDataValid)?.message.hasPrefix("userData.k3s: has no effect") == true)
    }

    @Test("User data that is no longer referenced is deleted, and another owner's Secret is left alone")
    func deletesOnlyOwnSecret() {
        var world = world(Self.valid)
        world.run(rounds: 3)
        #expect(document(world.hub, "edge-user-data") != nil)
        world.edit { $0.json["spec", "userDataFrom"] = nil }
        world.run(rounds: 3)
        #expect(world.hub.get(Secret.self, "edge-user-data") == nil)

        var other = TestWorld(controlPlane: ["a"]) { $0.json["spec", "userDataFrom"] = ["name": "edge-user-data"] }
        var secret = Secret(namespace: "site", name: "edge-user-data")
        secret.json["data"] = ["userData": .string(Base64.encode(Array(Self.valid.utf8)))]
        other.hub.put(secret)
        other.run(rounds: 5)
        #expect(other.waitReasons.contains("UserDataNameTaken"))
        #expect(other.hub.get(Secret.self, "edge-user-data")?.json["data"] == secret.json["data"])
    }
}
