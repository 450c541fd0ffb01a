import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@Suite struct ClusterHealthTests {
    private func level(_ change: (inout TestWorld) -> Void) -> (level: String, reasons: [String]) {
        var world = TestWorld.running()
        change(&world)
        world.step()
        let health = world.clusterAtSite.json["status", "health"]
        return (
            health?["level"]?.stringValue ?? "",
            (health?["reasons"]?.arrayValue ?? []).compactMap { $0["reason"]?.stringValue }
        )
    }

    @Test(
        "Resource thresholds determine the health level of the cluster",
        arguments: [
            ("cpu", 89, "Green"), ("cpu", 90, "Yellow"), ("memory", 95, "Yellow"), ("disk", 80, "Yellow"),
            ("disk", 90, "Red"),
        ])
    func appliesResourceThresholds(name: String, percent: Int, expected: String) {
        let health = level { world in
            world.site.change(HostMachine.self, "edge-b") {
                $0.json["status", "resources"] = [name: JSONValue(percent)]
            }
        }
        #expect(health.level == expected)
        #expect(health.reasons == (expected == "Green" ? [] : ["ResourceThreshold"]))
    }

    @Test("A database close to its quota is a finding", arguments: [(70, []), (80, ["DatastoreNearlyFull"])])
    func reportsDatabaseSize(usage: Int, expected: [String]) {
        let health = level { $0.site.change(HostMachine.self, "edge-b") { $0.datastore?.usage = usage } }
        #expect(health.reasons == expected)
    }

    @Test(
        "A host's report of its clock decides the check ClockSkew",
        arguments: [
            (["unverified": false], nil), (["unverified": true], "was implausible at a boot"),
            (["hubOffsetSeconds": -10_790], "about 3 hours behind the hub's"),
            (["siteOffsetSeconds": 5], "about 5 seconds ahead of the control plane's"),
        ] as [(JSONValue, String?)])
    func checksClocks(clock: JSONValue, problem: String?) {
        var world = TestWorld.running()
        world.site.change(HostMachine.self, "edge-b") { $0.clock = ClockStatus(json: clock) }
        world.step()
        let cluster = world.clusterAtSite
        let check = cluster.healthChecks.first { $0.name == .clockSkew }
        #expect(check?.level == (problem == nil ? .green : .yellow))
        if let problem { #expect(cluster.json.encodedText.contains(problem)) }
    }

    @Test(
        "A restore drill that has failed or is overdue is a finding, unless drills are off",
        arguments: [
            (6, false, 10_080, []), (8, false, 10_080, ["RestoreDrillOverdue"]),
            (6, true, 10_080, ["RestoreDrillFailed"]), (8, true, 0, []),
        ] as [(Int, Bool, Int, [String])])
    func reportsDrills(daysAgo: Int, hasFailed: Bool, interval: Int, expected: [String]) {
        let health = level { world in
            var drill = RestoreDrill()
            drill.passedAt = world.now - Duration.seconds(daysAgo * 86_400)
            drill.failure = hasFailed ? "a: the archive is damaged" : nil
            world.edit { $0.backup.drillIntervalMinutes = interval }
            world.run(rounds: 3)
            world.approve()
            world.run { $0.clusterAtSite.currentBackup.drillIntervalMinutes == interval }
            world.site.change(EdgeCluster.self, "edge") { $0.restoreDrill = drill }
        }
        #expect(health.reasons == expected)
    }

    @Test(
        "A scheduled snapshot that is not stored within an hour is a finding",
        arguments: [(30, false, []), (90, false, ["SnapshotOverdue"]), (90, true, [])] as [(Int, Bool, [String])])
    func reportsSnapshots(minutesAgo: Int, isStored: Bool, expected: [String]) {
        let health = level { world in
            var snapshot = EtcdSnapshot(namespace: world.clusterAtSite.namespace, name: "edge.scheduled")
            snapshot.clusterName = "edge"
            snapshot.trigger = .schedule
            snapshot.phase = isStored ? .stored : .taken
            snapshot.completedAt = world.now - Duration.seconds(minutesAgo * 60)
            world.site.put(snapshot)
        }
        #expect(health.reasons == expected)
    }

    @Test("A cluster has its own thresholds", arguments: [(60, "Yellow"), (70, "Green")])
    func appliesOwnThreshold(threshold: Int, expected: String) {
        let health = level { world in
            world.site.change(EdgeCluster.self, "edge") { $0.healthPolicy.memory = threshold }
            world.site.change(HostMachine.self, "edge-b") { $0.json["status", "resources"] = ["memory": 60] }
        }
        #expect(health.level == expected)
    }

    @Test("A container that has failed again and again is reported between its starts", arguments: [1, 3])
    func reportsTerminatedContainer(restarts: Int) {
        var pod = Pod(namespace: "web", name: "p")
        let container: JSONValue = ["restartCount": JSONValue(restarts), "state": ["terminated": ["exitCode": 1]]]
        pod.status = ["phase": "Running", "containerStatuses": [container]]
        #expect(level { $0.site.put(pod) }.reasons == (restarts == 3 ? ["CrashLoopBackOff"] : []))
    }

    @Test("A problem changes only its own check, and appears in the details of its host")
    func reportsChecksAndMembers() {
        var world = TestWorld.running()
        world.step()
        let before = world.clusterAtSite.healthChecks
        #expect(before.map { $0.name } == HealthCheck.Name.allCases)
        world.site.change(HostMachine.self, "edge-b") { $0.json["status", "datastore", "healthy"] = false }
        world.step()
        let cluster = world.clusterAtSite
        let changed = cluster.healthChecks.filter { !before.contains($0) }
        #expect(changed.map { $0.name } == [.datastore] && changed.first?.level == .yellow)
        #expect(cluster.memberDetails.compactMap { $0.datastore } == [.voter, .unhealthy, .voter])
    }

    @Test("One unhealthy etcd member of three is yellow, and two are red")
    func reportsUnhealthyMembers() {
        func health(_ hosts: [String]) -> String {
            level { world in
                for host in hosts {
                    world.site.change(HostMachine.self, "edge-\(host)") {
                        $0.json["status", "datastore", "healthy"] = false
                    }
                }
            }.level
        }
        #expect(health(["b"]) == "Yellow")
        #expect(health(["b", "c"]) == "Red")
    }

    @Test(
        "A pod that keeps crashing or cannot start is reported, and one that is starting is not",
        arguments: [
            ("CrashLoopBackOff", ["CrashLoopBackOff"]), ("ErrImagePull", ["ImagePullBackOff"]),
            ("ImagePullBackOff", ["ImagePullBackOff"]), ("CreateContainerConfigError", ["CreateContainerError"]),
            ("ContainerCreating", []),
        ])
    func reportsStuckContainers(waiting: String, reasons: [String]) {
        for containers in ["containerStatuses", "initContainerStatuses"] {
            let health = level { world in
                var pod = Pod(namespace: "web", name: "p")
                pod.json["status", containers] = [["name": "c", "state": ["waiting": ["reason": .string(waiting)]]]]
                world.site.put(pod)
            }
            #expect(health.level == (reasons.isEmpty ? "Green" : "Yellow"))
            #expect(health.reasons == reasons)
        }
    }

    @Test(
        "A pod that stays unschedulable is reported, unless a cordoned node may be the cause",
        arguments: [(60, false, []), (1000, false, ["PodUnschedulable"]), (1000, true, ["NodeCordoned"])])
    func reportsUnschedulablePod(seconds: Int, isCordoned: Bool, reasons: [String]) {
        let health = level { world in
            var pod = Pod(namespace: "web", name: "p")
            let since = JSONValue.string((world.now + .seconds(-seconds)).rfc3339)
            pod.json["status", "conditions"] = [
                ["type": "PodScheduled", "status": "False", "reason": "Unschedulable", "lastTransitionTime": since]
            ]
            world.site.put(pod)
            world.site.change(Node.self, "b") { $0.isUnschedulable = isCordoned }
        }
        #expect(health.reasons == reasons)
    }

    @Test(
        "A missing image is reported once for all its pods, with a remedy that depends on whether a layer lists it",
        arguments: [("web:1", "lists it, so check its name"), ("web:2", "add the image to pack.content.images")])
    func reportsMissingImage(image: String, remedy: String) throws {
        var world = TestWorld.running()
        for var revision in world.site.snapshot.list(ClusterRevision.self) {
            revision.layers[0].images = ["docker.io/library/web:1"]
            world.site.put(revision)
        }
        for namespace in ["shop", "bar"] {
            var pod = Pod(namespace: namespace, name: "p")
            let state: JSONValue = ["waiting": ["reason": "ErrImagePull"]]
            pod.json["status", "containerStatuses"] = [["image": .string(image), "state": state]]
            world.site.put(pod)
        }
        world.step()
        let messages = world.clusterAtSite.health?.findings.map(\.message) ?? []
        try #require(messages.count == 1)
        #expect(messages[0].contains("docker.io/library/\(image) cannot be pulled for the pod bar/p and 1 more"))
        #expect(messages[0].contains(remedy))
    }

    @Test("A system pod that is not ready is reported, even if none of its containers says why")
    func reportsUnreadySystemPod() {
        var pod = Pod.failingKubeProxy(on: "a")
        pod.json["status", "containerStatuses"] = []
        #expect(level { $0.site.put(pod) }.reasons == ["SystemPodNotReady"])
        pod.becomeReady()
        #expect(level { $0.site.put(pod) }.level == "Green")
    }

    @Test("A host that has fallen back to its previous OS image after an update is reported")
    func reportsSystemRollback() {
        let health = level { world in
            world.site.change(HostMachine.self, "edge-b") { $0.running?.osDigest = "the one before" }
        }
        #expect(health.level == "Yellow" && health.reasons == ["OSImageRolledBack"])
    }

    @Test("A stage that has failed on a host is reported")
    func reportsFailedStage() {
        let health = level { $0.site.change(HostMachine.self, "edge-b") { $0.stageFailure = "stage boot" } }
        #expect(health.level == "Yellow" && health.reasons == ["StageFailed"])
    }

    @Test("A failed update of the endpoint's DNS name is reported")
    func reportsFailedDNSUpdate() {
        let failed = DynamicDNS.Status { $0.failure = "update failed: REFUSED" }
        let health = level { $0.site.change(EdgeCluster.self, "edge") { $0.dynamicDNSStatus = failed } }
        #expect(health.level == "Yellow" && health.reasons == ["DNSUpdateFailed"])
    }

    @Test("An unreachable site has unknown health at the hub, and its former health once it is reachable again")
    func unreachableSiteHasUnknownHealth() {
        var world = TestWorld.running()
        world.linkIsUp = false
        for host in ["a", "b", "c"] {
            world.hub.change(EdgeHost.self, host) {
                $0.set(
                    Condition(.reachable, .isFalse, reason: .heartbeatMissing), now: Timestamp(seconds: 1_800_000_000))
            }
        }
        world.step()
        #expect(world.edgeCluster.healthLevel == "Unknown")
        #expect(world.edgeCluster.condition(.ready)?.status == .unknown)
        for host in ["a", "b", "c"] {
            world.hub.change(EdgeHost.self, host) {
                $0.set(
                    Condition(.reachable, .isTrue, reason: .heartbeatReceived), now: Timestamp(seconds: 1_800_000_001))
            }
        }
        world.step()
        #expect(world.edgeCluster.healthLevel == "Green" && world.edgeCluster.isTrue(.ready))
    }
}
