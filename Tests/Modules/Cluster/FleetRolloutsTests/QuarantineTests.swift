import ControlLoop
import CorbelAPI
import Testing

@Suite("The quarantine of OS images")
struct QuarantineTests {
    private func rollBack(_ name: String, cause: String = "Host", in fleet: inout TestFleet) {
        let host: JSONValue = ["name": .string(name), "phase": "Reverted", "cause": .string(cause)]
        fleet[update: name].status = ["phase": "Halted", "hosts": [host]]
    }

    @Test(
        "It takes two hosts of one project that are at fault themselves",
        arguments: [("shops", "Host", 1), ("shops", "Cluster", 0), ("other", "Host", 0)])
    func needsTwoHosts(project: String, cause: String, expected: Int) {
        var fleet = TestFleet()
        fleet.add("x", in: project)
        rollBack("a", in: &fleet)
        rollBack("x", cause: cause, in: &fleet)
        fleet.run()
        #expect(fleet.snapshot.list(ImageQuarantine.self).count == expected)
    }

    @Test("Approved updates pause and others are not approved until the release, which leaves a user's pause")
    func holdsUpdates() throws {
        var fleet = TestFleet(["a", "b", "c", "d", "e"], spec: ["waves": "4,100%", "maxFailures": 2])
        fleet.run()
        fleet[update: "d"].isPaused = true
        rollBack("a", in: &fleet)
        rollBack("b", in: &fleet)
        fleet.rollout.waveSizes = "100%"
        var steps = [fleet.run()]
        #expect(fleet[update: "c"].isPaused == true)
        #expect(fleet.events == ["ImageQuarantined"])
        var quarantine = try #require(fleet.snapshot.list(ImageQuarantine.self).first)
        quarantine.isReleased = true
        fleet.snapshot.insert(Unstructured(quarantine))
        steps.append(fleet.run())
        #expect(steps == ["abcd ApprovalBlocked", "abcde UpdateInProgress"])
        #expect([fleet[update: "c"].isPaused, fleet[update: "d"].isPaused] == [false, true])
    }

    @Test("Rollbacks of ARM64 hosts count against the image for ARM64")
    func distinguishesArchitectures() {
        var fleet = TestFleet(["a", "b", "c"])
        let image = "os:2-arm64@sha256:" + String(repeating: "a", count: 64)
        for var revision in fleet.snapshot.list(ClusterRevision.self) {
            revision.arm64OSImage = image
            fleet.snapshot.insert(Unstructured(revision))
        }
        for (name, architecture) in [("a", Architecture.arm64), ("b", .amd64), ("c", .arm64)] {
            var host = EdgeHost(namespace: "shops", name: name)
            host.inventory.architecture = architecture
            fleet.snapshot.insert(Unstructured(host))
            rollBack(name, in: &fleet)
        }
        fleet.run()
        #expect(fleet.snapshot.list(ImageQuarantine.self).map { $0.image } == [image])
    }

    @Test("One site cannot quarantine an image, however many hosts it reports")
    func needsTwoReporters() {
        var fleet = TestFleet()
        let names: [JSONValue] = ["a", "z"]
        let planned: [JSONValue] = names.map { ["name": $0, "role": "worker", "impact": "Repave"] }
        let reported: [JSONValue] = names.map { ["name": $0, "phase": "Reverted", "cause": "Host"] }
        fleet[update: "a"].spec["plan"] = ["hosts": .array(planned)]
        fleet[update: "a"].status = ["phase": "Halted", "hosts": .array(reported)]
        fleet.run()
        #expect(fleet.snapshot.list(ImageQuarantine.self).isEmpty)
    }
}
