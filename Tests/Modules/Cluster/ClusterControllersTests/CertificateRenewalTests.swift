import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@Suite struct CertificateRenewalTests {
    private static let day = Duration.seconds(86_400)

    /// Returns a cluster in which the certificates of some hosts expire after the given number of days.
    private func world(_ days: [String: Int], _ change: (inout EdgeCluster) -> Void = { _ in }) -> TestWorld {
        var world = TestWorld.running(["a", "b", "c"], workers: ["w"])
        world.edit(change)
        // The site must have the changed spec before it learns about the certificates.
        world.run(rounds: 2)
        for (host, days) in days.sorted(by: { $0.key < $1.key }) {
            let end = world.now + Self.day * days
            world.site.change(HostMachine.self, "edge-\(host)") {
                $0.certificates = HostCertificates(expires: end, name: "apiserver")
            }
        }
        return world
    }

    private func renewing(_ world: TestWorld) -> [String] {
        world.site.snapshot.list(HostMachine.self).filter {
            $0.task?.type == .renewCertificates
                && !($0.taskStatus?.id == $0.task?.id && $0.taskStatus?.phase.isFinal == true)
        }.map(\.hostName)
    }

    private func requested(_ world: TestWorld) -> [String] {
        world.site.snapshot.list(HostMachine.self).filter { $0.annotation(Annotation.certificateRenewal) != nil }
            .map(\.hostName)
    }

    private func condition(_ world: TestWorld) -> Condition? {
        world.site.get(EdgeControlPlane.self, "edge-control-plane")?.condition(.certificatesValid)
    }

    @Test("Hosts renew certificates thirty days before they expire, one at a time and the earliest first")
    func renewsOneHostAtATime() {
        var world = world(["a": 20, "b": 10, "c": 31, "w": 5])
        var order: [String] = []
        world.run(rounds: 30) { world in
            let now = renewing(world)
            #expect(now.count <= 1)
            if let host = now.first, order.last != host { order.append(host) }
            return false
        }
        #expect(order == ["b", "a"])
        #expect(requested(world) == ["a", "b"], "c has a month left, and w is a worker")
        #expect(condition(world)?.reason == "Valid")
        #expect(world.site.get(Machine.self, "edge-c")?.json["status", "certificatesExpiryDate"] != nil)
        #expect(world.clusterAtSite.certificates?.host == "w")
        #expect(world.clusterAtSite.healthLevel == "Green")
        #expect(world.pendingWrites(of: world.site) == [])
        world.now = world.now + Self.day * 2
        world.run(rounds: 10)
        #expect(requested(world) == ["a", "b", "c"])
    }

    @Test("Certificates that are due again right after their renewal are renewed with backoff")
    func backsOffForShortLivedCertificates() {
        var world = world(["a": 20, "b": 100, "c": 100])
        var requested: Set<String> = []
        for _ in 0..<40 {
            let end = world.now + Self.day * 20
            world.site.change(HostMachine.self, "edge-a") {
                $0.certificates = HostCertificates(expires: end, name: "apiserver")
            }
            world.run(rounds: 3)
            requested.formUnion(
                [world.site.get(HostMachine.self, "edge-a")?.annotation(Annotation.certificateRenewal)]
                    .compactMap(\.self))
            world.now = world.now + .seconds(30)
        }
        #expect((3...8).contains(requested.count), "\(requested.sorted())")
    }

    @Test("A cluster with renewal on request leaves certificates alone and reports that")
    func renewsOnlyOnRequest() {
        var world = world(["a": 20, "b": 100, "c": 100]) {
            $0.json["spec", "certificates"] = ["renewal": "OnRequest"]
        }
        world.run(rounds: 10)
        #expect(requested(world) == [])
        #expect(condition(world)?.reason == "RenewalNotRequested")
        #expect(world.clusterAtSite.healthLevel == "Yellow")
        let now = world.now
        world.edit { $0.json["spec", "certificates", "renewAfter"] = .string(now.rfc3339) }
        world.run(rounds: 30)
        #expect(requested(world) == ["a", "b", "c"], "a request covers every host")
        #expect(condition(world)?.reason == "Valid")
        let log = world.site.log.count
        world.run(rounds: 30)
        #expect(world.site.log.count == log, "a request causes only one renewal")
    }

    @Test("A host with a wrong clock does not renew", arguments: [-400 * 86_400, 3600])
    func waitsForClock(offset: Int) {
        var world = world([:])
        world.site.change(HostMachine.self, "edge-a") { [now = world.now] in
            $0.certificates = HostCertificates(expires: now + Self.day * 20, name: "apiserver")
            $0.clock = ClockStatus { $0.hubOffset = offset }
        }
        world.run(rounds: 10)
        #expect(requested(world) == [])
        world.site.change(HostMachine.self, "edge-a") { $0.clock = nil }
        world.run(rounds: 30)
        #expect(requested(world) == ["a"])
    }

    @Test("A renewal requested for later waits until then")
    func waitsForRenewAfter() {
        var world = world(["a": 300, "b": 300, "c": 300])
        let then = world.now + .seconds(200)
        world.edit { $0.json["spec", "certificates"] = ["renewAfter": .string(then.rfc3339)] }
        world.run(rounds: 30) { $0.now >= then }
        #expect(requested(world) == [])
        world.run(rounds: 30)
        #expect(requested(world) == ["a", "b", "c"])
    }

    @Test("A failed renewal is retried with backoff and does not hold up other hosts")
    func retriesFailedRenewal() {
        var world = world(["a": 2, "b": 5, "c": 6])
        world.agents.failingRenewals = ["a"]
        world.run(rounds: 20)
        #expect(condition(world)?.reason == "RenewalFailed")
        #expect(condition(world)?.message.contains("attempt 2") == true)
        #expect(world.waitReasons.contains("CertificateRenewalFailed"))
        #expect(requested(world) == ["a", "b", "c"])
        #expect(world.clusterAtSite.certificates?.host == "a")
        world.site.change(HostMachine.self, "edge-a") { $0.task = nil }
        world.run(rounds: 1)
        #expect(condition(world)?.message.contains("clock") == false, "the task's message is gone")
        world.agents.failingRenewals = []
        world.run(rounds: 60)
        #expect(condition(world)?.reason == "Valid")
        #expect(!world.waitReasons.contains("CertificateRenewalFailed"))
    }

    @Test("A host that is down delays the renewals of others until their certificates are about to expire")
    func unavailableHostDelaysRenewal() {
        var world = world(["a": 20, "b": 20, "c": 300])
        world.agents.dead = ["c"]
        let now = world.now
        world.site.change(Node.self, "c") { $0.set(Condition(.ready, .unknown, reason: "NodeStatusUnknown"), now: now) }
        world.run(rounds: 100)
        #expect(requested(world) == [])
        #expect(world.waitReasons.contains("NodeNotReady"))
        world.now = world.now + Self.day * 15
        world.run(rounds: 20)
        #expect(requested(world) == ["a", "b"])
    }

    @Test("A host that loses power before its renewal delays the other hosts by five minutes")
    func continuesWithoutUnreachableHost() {
        var world = world(["a": 2, "b": 3, "c": 4])
        world.powerOff("a")
        world.run(rounds: 50)
        #expect(requested(world) == ["a"])
        world.run(rounds: 50)
        #expect(requested(world) == ["a", "b", "c"])
    }

    @Test("A renewal that does not end delays the other hosts only until their certificates are about to expire")
    func overtakesStuckHost() {
        var world = world(["a": 19, "b": 20, "c": 21])
        // The agent cannot record its task, and the node stays ready.
        world.agents.dead = ["a"]
        world.run(rounds: 10)
        world.now = world.now + Self.day
        world.run(rounds: 10)
        #expect(requested(world) == ["a"])
        world.now = world.now + Self.day * 14
        world.run(rounds: 30)
        #expect(requested(world) == ["a", "b", "c"])
    }

    @Test("Maintenance delays the renewal of a host's own certificates until they are about to expire")
    func maintenanceDelaysRenewal() {
        var world = world(["b": 20, "c": 300])
        world.maintain("a")
        world.run(rounds: 3)
        let end = world.now + Self.day * 20
        world.site.change(HostMachine.self, "edge-a") {
            $0.certificates = HostCertificates(expires: end, name: "apiserver")
        }
        world.run(rounds: 20)
        #expect(requested(world) == ["b"])
        #expect(world.waitReasons.contains("HostInMaintenance"))
        world.now = world.now + Self.day * 14
        world.run(rounds: 20)
        #expect(requested(world) == ["a", "b"])
    }

    @Test("An update delays renewals, but does not let certificates expire")
    func updateDelaysRenewal() {
        var world = world(["a": 20, "b": 20, "c": 20])
        world.setVariable("os", "2.0.0")
        // The hosts are busy before their certificates are checked.
        world.run(rounds: 3)
        world.approve()
        world.agents.dead = ["w"]
        world.run(rounds: 60)
        let phases = world.site.snapshot.list(ClusterUpdate.self).map(\.phase)
        #expect(phases == [.progressing], "w keeps it from completing")
        world.now = world.now + Self.day * 14
        world.run(rounds: 30)
        #expect(requested(world) == ["a", "b", "c"])
        world.agents.dead = []
        world.run(rounds: 60)
        #expect(world.update?.phase == .completed)
    }

    @Test("An expired certificate is reported with its host and the reason why it was not renewed")
    func reportsExpiredCertificate() {
        var world = world(["a": 100, "b": 100, "c": 100])
        let now = world.now
        world.agents.dead = ["b"]
        world.site.change(HostMachine.self, "edge-b") {
            $0.certificates = HostCertificates(expires: now - .seconds(1), name: "etcd/peer", message: "no room")
        }
        world.run(rounds: 5)
        #expect(condition(world)?.reason == "Expired")
        #expect(condition(world)?.message.contains("etcd/peer of b") == true)
        #expect(condition(world)?.message.contains("no room") == true)
    }

    @Test("A worker gets new join credentials once its kubelet's certificate has expired")
    func refreshesJoinMaterialOfExpiredWorker() throws {
        var world = world(["w": 300])
        world.run(rounds: 3)
        world.site.change(Secret.self, "edge-join") { $0.json["data", "worker"] = "bmV3" }
        world.run(rounds: 3)
        let name = ObjectName.bootstrapSecret("edge-w")
        #expect(world.site.get(Secret.self, name)?.json["data", "join"] != "bmV3")
        let now = world.now
        world.site.change(HostMachine.self, "edge-w") {
            $0.certificates = HostCertificates(expires: now - .seconds(1), name: "kubelet")
        }
        world.run(rounds: 3)
        #expect(world.site.get(Secret.self, name)?.json["data", "join"] == "bmV3")
    }

    @Test("A joining host gets fresh join credentials even after it has booted its target system")
    func refreshesJoinMaterialUntilJoined() {
        var world = world([:])
        world.agents.dead = ["w"]
        world.site.change(HostMachine.self, "edge-w") { $0.taskStatus?.phase = .applying }
        world.site.change(Secret.self, "edge-join") { $0.json["data", "worker"] = "bmV3" }
        world.run(rounds: 3)
        let secret = world.site.get(Secret.self, ObjectName.bootstrapSecret("edge-w"))
        #expect(secret?.json["data", "join"] == "bmV3")
    }

    @Test("A joining host gets no token of another host", arguments: ["w", "*"])
    func withholdsOtherTokens(holder: String) {
        func entry(_ tokens: [String: String]) -> String {
            let material: JSONValue = ["tokens": JSONValue(tokens)]
            return Base64.encode(material.encoded)
        }
        var world = world([:])
        world.agents.dead = ["w"]
        world.site.change(HostMachine.self, "edge-w") { $0.taskStatus?.phase = .applying }
        world.site.change(Secret.self, "edge-join") { $0.encodedData["worker"] = entry([holder: "own", "x": "other"]) }
        world.run(rounds: 3)
        let secret = world.site.get(Secret.self, ObjectName.bootstrapSecret("edge-w"))
        #expect(secret?.encodedData["join"] == entry([holder: "own"]))
    }
}
