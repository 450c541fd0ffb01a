import CorbelAPI
import HostStateMachine
import Revisions
import Testing

@testable import Simulator

@Suite("Rehearsal")
struct RehearsalTests {
    private let cluster: EdgeCluster = {
        var cluster = EdgeCluster(namespace: "shops", name: "shop")
        cluster.json["spec", "pools"] = [
            ["name": "masters", "role": "control-plane", "hosts": ["m1", "m2", "m3"]],
            ["name": "tills", "role": "worker", "hosts": ["t1", "t2"]],
        ]
        return cluster
    }()

    private func layer(_ type: LayerType, _ version: String, _ values: JSONValue) -> JSONValue {
        var layer = RevisionLayer(profile: "infra", name: type.rawValue, type: type)
        layer.pack = "\(type.rawValue)-pack"
        layer.packVersion = version
        layer.values = values
        return layer.json
    }

    /// Returns a layer with two pods and a budget that lets `maxUnavailable` of them be unavailable.
    private func tills(
        _ name: String = "till", maxUnavailable: Int, image: String = "till", strategy: JSONValue = [:],
        ports: JSONValue = [],
        tolerations: JSONValue = []
    ) -> JSONValue {
        let labels: JSONValue = ["app": "till"]
        var layer = RevisionLayer(profile: "infra", name: "till", type: .addon)
        layer.manifests = [
            Unstructured(json: [
                "apiVersion": "apps/v1", "kind": "Deployment",
                "metadata": ["namespace": "till", "name": .string(name)],
                "spec": [
                    "replicas": 2, "selector": ["matchLabels": labels], "strategy": strategy,
                    "template": [
                        "metadata": ["labels": labels],
                        "spec": [
                            "containers": [["name": "till", "image": .string(image), "ports": ports]],
                            "tolerations": tolerations,
                        ],
                    ],
                ],
            ]),
            Unstructured(json: [
                "apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
                "metadata": ["namespace": "till", "name": "till"],
                "spec": ["maxUnavailable": JSONValue(maxUnavailable), "selector": ["matchLabels": labels]],
            ]),
        ]
        return layer.json
    }

    /// Returns a layer with a workload of `kind` and a budget that lets one of its pods be unavailable.
    private func pods(_ kind: String, image: String = "one", _ spec: JSONValue = [:]) -> JSONValue {
        let labels: JSONValue = ["app": "store"]
        var object = Unstructured(json: ["apiVersion": "apps/v1", "kind": .string(kind)])
        (object.namespace, object.name) = ("store", "store")
        object.json["spec"] = spec
        object.json["spec", "selector"] = ["matchLabels": labels]
        object.json["spec", "template"] = [
            "metadata": ["labels": labels], "spec": ["containers": [["name": "store", "image": .string(image)]]],
        ]
        var budget = PodDisruptionBudget(namespace: "store", name: "store")
        budget.json["spec"] = ["maxUnavailable": 1, "selector": ["matchLabels": labels]]
        var layer = RevisionLayer(profile: "infra", name: "store", type: .addon)
        layer.manifests = [object, Unstructured(budget)]
        return layer.json
    }

    private func revision(
        _ sequence: Int, os: String = "5.0.0", kubernetes: String = "1.33.6", tills: JSONValue? = nil
    ) -> ClusterRevision {
        let digest = SimulatedProfiles.digest(ofSystem: os)
        var resolved = ResolvedRevision(spec: [
            "clusterName": "shop", "distribution": "kubeadm", "kubernetesVersion": .string(kubernetes),
            "os": ["pack": "edge-os", "version": .string(os), "image": .string("registry/os:\(os)@\(digest)")],
            "layers": [
                layer(.os, os, ["options": ["system.uri": .string("registry/os:\(os)")]]),
                layer(.k8s, kubernetes, [:]),
            ],
        ])
        if let tills { resolved.spec["layers"] = .array((resolved.spec["layers"]?.arrayValue ?? []) + [tills]) }
        return ClusterRevision(resolved: resolved, namespace: "shops", epoch: 2, sequence: sequence)
    }

    private func rehearsal(
        of target: ClusterRevision, _ cluster: EdgeCluster? = nil, from: ClusterRevision? = nil,
        site: SiteWorkloads = SiteWorkloads()
    ) throws -> (Rehearsal, ProposedChange) {
        let cluster = cluster ?? self.cluster
        let hosts = cluster.pools.flatMap { pool in
            pool.hosts.map { PlannedHost(name: $0, pool: pool.name, role: pool.role) }
        }
        let from = from ?? revision(1)
        let plan = UpdatePlan(from: from, to: target, hosts: hosts, pools: cluster.pools.map(\.name))
        var change = ProposedChange(cluster: cluster, from: from, to: target, plan: plan)
        change.site = site
        return (try Rehearsal(of: change), change)
    }

    private func addon(_ manifests: [JSONValue], secretKeys: [String] = []) -> JSONValue {
        var layer = RevisionLayer(profile: "infra", name: "addon", type: .addon)
        layer.manifests = manifests.map { Unstructured(json: $0) }
        layer.secretKeys = secretKeys
        return layer.json
    }

    private func object(_ apiVersion: String, _ kind: String, _ name: String, hook: String? = nil) -> JSONValue {
        var object: JSONValue = ["apiVersion": .string(apiVersion), "kind": .string(kind), "spec": [:]]
        object["metadata"] = ["name": .string(name)]
        if let hook { object["metadata", "annotations"] = ["helm.sh/hook": .string(hook)] }
        return object
    }

    @Test("A chart with hooks, Jobs, custom resources and secret values is rehearsed, and a dropped Pod is removed")
    func rehearsesCharts() throws {
        var secret = object("v1", "Secret", "keys")
        secret["data"] = ["key": .string(SecretPlaceholder.text(for: "generated-1"))]
        let common = [
            secret, object("batch/v1", "Job", "migrate", hook: "pre-install,pre-upgrade"),
            object("v1", "Pod", "check", hook: "post-install,post-upgrade"), object("batch/v1", "Job", "seed"),
            object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "pools.example.com"),
            object("example.com/v1", "Pool", "a"),
        ]
        let dropped = [object("v1", "Pod", "printer"), object("example.com/v1", "Pool", "b")]
        let (rehearsal, _) = try rehearsal(
            of: revision(2, tills: addon(common, secretKeys: ["generated-1"])),
            from: revision(1, tills: addon(common + dropped, secretKeys: ["generated-1"])))
        let run = rehearsal.run(1)
        #expect(run.ending == .completes)
        #expect(run.workloads.filter(\.isRemoved).map(\.key.name) == ["printer"] && run.workloadsDown == [])
    }

    @Test("A cluster whose workloads run on its control plane, beside a tainted worker pool, is rehearsed")
    func rehearsesTaintedWorkers() throws {
        var tainted = cluster
        tainted.json["spec", "pools"] = [
            ["name": "masters", "role": "control-plane", "hosts": ["m1"]],
            ["name": "tills", "role": "worker", "hosts": ["t1"], "taints": [["key": "till", "effect": "NoSchedule"]]],
        ]
        let (rehearsal, _) = try rehearsal(
            of: revision(2, tills: tills(maxUnavailable: 1, image: "two")), tainted,
            from: revision(1, tills: tills(maxUnavailable: 1)))
        #expect(rehearsal.run(1).ending == .completes)
    }

    @Test(
        "Each step of a CA rotation is rehearsed, and so is a change of settings after one",
        arguments: [
            (CARotation(), CARotation(generation: 1, step: .trust)),
            (CARotation(generation: 1, step: .trust), CARotation(generation: 1, step: .use)),
            (CARotation(generation: 1, step: .use), CARotation(generation: 1, step: .complete)),
            (CARotation(generation: 1, step: .complete), CARotation(generation: 2, step: .trust)),
            (CARotation(generation: 1, step: .complete), CARotation(generation: 1, step: .complete)),
        ])
    func rehearsesRotation(reached: CARotation, next: CARotation) throws {
        var (from, to) = (revision(1), revision(2))
        from.settings.caRotation = reached
        to.settings.caRotation = next
        if reached == next { to.settings.sshAuthorizedKeys = ["ssh-ed25519 AAAA"] }
        let run = try rehearsal(of: to, from: from).0.run(1)
        #expect(run.ending == .completes)
        #expect(run.hosts.allSatisfy { $0.end != nil })
        #expect(run.hosts.allSatisfy { $0.phases.contains { $0.phase == .rebooting } == (next.step == .use) })
    }

    @Test("An operating system update takes one host at a time, the control plane first")
    func updatesHostsInOrder() throws {
        let (rehearsal, change) = try rehearsal(of: revision(2, os: "6.0.0"))
        let run = rehearsal.run(1)
        #expect(run.ending == .completes && run.isAPIAvailable)
        let forecast = Forecast(of: change, runs: [run], trials: [])
        #expect(Set(forecast.hosts.prefix(3).map(\.name)) == ["m1", "m2", "m3"])
        #expect(forecast.hosts.count == 5 && forecast.hosts.allSatisfy { $0.down != nil })
        let phases = forecast.hosts.first?.phases ?? []
        let steps: [HostTaskStatus.Phase] = [.downloading, .writing, .prepared, .rebooting, .applying, .validating]
        #expect(phases.map(\.phase).filter(steps.contains) == steps)
        #expect(phases.allSatisfy { $0.duration.atLeast <= $0.duration.atMost })
        for (host, next) in zip(forecast.hosts, forecast.hosts.dropFirst()) {
            let (end, start) = (try #require(host.end).typical, try #require(next.start).typical)
            #expect(end <= start, "\(next.name) goes down before \(host.name) has finished")
        }
        #expect(forecast.isSafe)
        #expect(rehearsal.run(1) == run, "the same seed gives the same run")
    }

    @Test("Two workers are down at a time if their pool allows that")
    func honoursMaxUnavailable() throws {
        var cluster = cluster
        var pools = cluster.spec["pools"]?.arrayValue ?? []
        pools[1]["maxUnavailable"] = 2
        cluster.json["spec", "pools"] = .array(pools)
        let (rehearsal, _) = try rehearsal(of: revision(2, os: "6.0.0"), cluster)
        let run = rehearsal.run(1)
        #expect(run.ending == .completes)
        let tills = run.hosts.filter { $0.name.hasPrefix("t") }
        let starts = tills.compactMap { host in host.phases.first { $0.phase == .rebooting }?.start }
        #expect((starts.max() ?? .zero) < (tills.compactMap(\.end).min() ?? .zero), "\(tills)")
    }

    @Test("A Kubernetes update takes each host down for a few seconds at most")
    func kubernetesUpgradeIsBrief() throws {
        let (rehearsal, _) = try rehearsal(of: revision(2, kubernetes: "1.33.7"))
        let run = rehearsal.run(1)
        #expect(run.ending == .completes)
        #expect(run.hosts.allSatisfy { ($0.down ?? .seconds(999)) <= .seconds(15) }, "\(run.hosts)")
    }

    @Test("A new Kubernetes image is downloaded, and no host reboots")
    func kubernetesImageNeedsNoReboot() throws {
        var (from, to) = (revision(1), revision(2, kubernetes: "1.33.7"))
        from.kubernetesImage = "k8s:1@" + SimulatedProfiles.digest(ofSystem: "1.33.6")
        to.kubernetesImage = "k8s:2@" + SimulatedProfiles.digest(ofSystem: "1.33.7")
        let run = try rehearsal(of: to, from: from).0.run(1)
        #expect(run.ending == .completes)
        #expect(run.hosts.allSatisfy { ($0.down ?? .seconds(999)) <= .seconds(15) }, "\(run.hosts)")
    }

    @Test("The upgrade of the only API server is an outage")
    func countsRestartOfAPIServer() throws {
        var alone = cluster
        alone.pools = [cluster.pools[0]]
        alone.pools[0].hosts = ["m1"]
        let run = try rehearsal(of: revision(2, kubernetes: "1.33.7"), alone).0.run(1)
        #expect(run.ending == .completes && run.apiDowntime >= .seconds(15), "\(run.apiDowntime)")
    }

    @Test("Pods take as long to start as they did at the site", arguments: [(2, 30...42), (100, 120...240)])
    func usesStartTimesOfSite(seconds: Int64, total: ClosedRange<Int64>) throws {
        var pod = Pod(namespace: "till", name: "till-1")
        pod.nodeName = "w1"
        pod.labels = ["app": "till"]
        pod.json["metadata", "ownerReferences"] = [
            ["apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "till", "uid": "a", "controller": true]
        ]
        pod.set(Condition(ConditionType("PodScheduled"), .isTrue, reason: "A"), now: Timestamp(seconds: 0))
        pod.set(Condition(.ready, .isTrue, reason: "A"), now: Timestamp(seconds: seconds))
        let site = SiteWorkloads(nodes: [Node(name: "w1")], pods: [pod], budgets: [])
        let strategy: JSONValue = ["type": "Recreate"]
        let run = try rehearsal(
            of: revision(2, tills: tills(maxUnavailable: 1, image: "two", strategy: strategy)),
            from: revision(1, tills: tills(maxUnavailable: 1, strategy: strategy)), site: site
        ).0.run(1)
        #expect(run.ending == .completes && total.contains(run.length.components.seconds), "\(run.length)")
    }

    @Test("A failed or absent host stops the rollout, and the API stays available")
    func failedHostStopsRollout() throws {
        let (rehearsal, change) = try rehearsal(of: revision(2, os: "6.0.0"))
        for scenario in [FaultScenario.imageDoesNotStart("m1"), .imageUnhealthy("m1")] {
            let run = rehearsal.run(scenario)
            guard case .halts(let cause, let remedy) = run.ending else {
                Issue.record("\(scenario): \(run.ending)")
                continue
            }
            #expect(cause.contains("m1 rolled back") && remedy.contains("corbel rollout"))
            #expect(!remedy.contains(" -n "), "the rehearsed cluster's project does not exist")
            #expect(run.isAPIAvailable)
        }
        let hostDown = rehearsal.run(.hostStaysDown("t1"))
        guard case .waits(let cause, let remedy) = hostDown.ending else {
            Issue.record("\(hostDown.ending)")
            return
        }
        #expect(cause.contains("t1") && hostDown.isAPIAvailable)
        #expect(remedy.hasPrefix("t1 comes back, or "), "\(remedy)")
        let trial = Forecast.Trial(scenario: .hostStaysDown("t1"), run: hostDown)
        #expect(Forecast(of: change, runs: [rehearsal.run(1)], trials: [trial]).isSafe)
    }

    @Test("Losing the only control-plane host makes the cluster unreachable and the forecast unsafe")
    func singleControlPlaneHostIsUnsafe() throws {
        var lone = cluster
        lone.json["spec", "pools"] = [["name": "masters", "role": "control-plane", "hosts": ["m1"]]]
        let (rehearsal, change) = try rehearsal(of: revision(2, os: "6.0.0"), lone)
        let hostDown = rehearsal.run(.hostStaysDown("m1"))
        #expect(!hostDown.isAPIAvailable)
        let trial = Forecast.Trial(scenario: .hostStaysDown("m1"), run: hostDown)
        let forecast = Forecast(of: change, runs: [rehearsal.run(1)], trials: [trial])
        #expect(!forecast.isSafe)
        #expect(forecast.text.contains("the cluster's API is unavailable"))
    }

    @Test("The forecast reports how many pods of a workload stay ready, and for how long some are missing")
    func reportsReadyPods() throws {
        let tills = tills(maxUnavailable: 1)
        let (rehearsal, change) = try rehearsal(
            of: revision(2, os: "6.0.0", tills: tills), from: revision(1, tills: tills))
        let run = rehearsal.run(1)
        #expect(run.ending == .completes)
        let till = try #require(Forecast(of: change, runs: [run], trials: []).workloads.first)
        #expect((till.namespace, till.name, till.pods, till.stayReady) == ("till", "till", 2, 1))
        #expect(till.shortage?.typical ?? .zero >= .seconds(3) && till.shortage?.typical ?? .zero < .seconds(300))
        #expect(rehearsal.scenarios.contains(.evictedPodsNotReady("till/till")))
        guard case .halts(let cause, _) = rehearsal.run(.evictedPodsNotReady("till/till")).ending else {
            Issue.record("a budget whose pods do not come back holds up the next drain")
            return
        }
        #expect(cause.contains("PodDisruptionBudget till/till"))
    }

    @Test(
        "A Deployment's strategy decides whether old pods keep running if the new ones do not start",
        arguments: [([:], 2, []), (["type": "Recreate"], 0, ["till/till"])] as [(JSONValue, Int, [String])])
    func honoursDeploymentStrategy(strategy: JSONValue, least: Int, down: [String]) throws {
        let (rehearsal, change) = try rehearsal(
            of: revision(2, tills: tills(maxUnavailable: 1, image: "till:2", strategy: strategy)),
            from: revision(1, tills: tills(maxUnavailable: 1, strategy: strategy)))
        let run = rehearsal.run(1)
        #expect(run.ending == .completes)
        let forecast = Forecast(of: change, runs: [run], trials: [])
        #expect(forecast.workloads.map(\.stayReady) == [least] && forecast.isSafe == (least == 2))
        let scenario = FaultScenario.newPodsNotReady("till/till")
        #expect(rehearsal.scenarios.contains(scenario))
        let stuck = rehearsal.run(scenario)
        guard case .halts(let cause, _) = stuck.ending else {
            Issue.record("\(stuck.ending)")
            return
        }
        #expect(cause.contains("till") && stuck.isAPIAvailable && stuck.workloadsDown == down)
        let trial = Forecast.Trial(scenario: scenario, run: stuck)
        #expect(Forecast(of: change, runs: [run], trials: [trial]).isSafe == down.isEmpty)
    }

    @Test("A renamed workload is removed and created under its new name")
    func reportsRenamedWorkload() throws {
        let (rehearsal, change) = try rehearsal(
            of: revision(2, tills: tills("desk", maxUnavailable: 1)), from: revision(1, tills: tills(maxUnavailable: 1))
        )
        let forecast = Forecast(of: change, runs: [rehearsal.run(1)], trials: [])
        #expect(forecast.ending == .completes && !forecast.isSafe)
        #expect(forecast.workloads.map(\.name) == ["desk", "till"])
        #expect(forecast.workloads.map(\.isRemoved) == [false, true] && forecast.workloads.first?.stayReady == 2)
        #expect(forecast.text.contains("  till/till: is removed\n"))
    }

    @Test("A budget that can never be met is found before approval")
    func findsUnsatisfiableBudget() throws {
        let tills = tills(maxUnavailable: 0)
        let (rehearsal, change) = try rehearsal(
            of: revision(2, os: "6.0.0", tills: tills), from: revision(1, tills: tills))
        let run = rehearsal.run(1)
        guard case .halts(let cause, let remedy) = run.ending else {
            Issue.record("\(run.ending)")
            return
        }
        #expect(cause.contains("PodDisruptionBudget till/till") && !remedy.isEmpty)
        let forecast = Forecast(of: change, runs: [run], trials: [])
        #expect(!forecast.isSafe && forecast.workloads.map(\.stayReady) == [2])
        #expect(forecast.text.contains("from approval to that point: ") && forecast.text.contains("not reached"))
    }

    @Test("A probe that a host's drain makes fail holds up only the next host")
    func probeBlocksOnlyNextHost() throws {
        // A pod that takes a port of its host waits for that host.
        var tills = tills(maxUnavailable: 1, ports: [["hostPort": 80]])
        tills["readyToProceed"] = [
            [
                "name": "tills", "path": "status.readyReplicas", "equals": 2,
                "object": ["apiVersion": "apps/v1", "kind": "Deployment", "namespace": "till", "name": "till"],
            ]
        ]
        let (rehearsal, change) = try rehearsal(
            of: revision(2, os: "6.0.0", tills: tills), from: revision(1, tills: tills))
        let forecast = Forecast(of: change, runs: [rehearsal.run(1)], trials: [])
        #expect(forecast.ending == .completes && forecast.notRehearsed.isEmpty, "\(forecast.text)")
        #expect(forecast.workloads.map(\.stayReady) == [1])
    }

    @Test("Pods that only one host can run block its drain if a budget protects one of them, and are down otherwise")
    func podsOnSingleWorker() throws {
        var small = cluster
        small.json["spec", "pools"] = [
            ["name": "masters", "role": "control-plane", "hosts": ["m1", "m2", "m3"]],
            ["name": "tills", "role": "worker", "hosts": ["t1"]],
        ]
        func forecast(_ cluster: EdgeCluster, maxUnavailable: Int) throws -> Forecast {
            let tills = tills(maxUnavailable: maxUnavailable)
            let (rehearsal, change) = try rehearsal(
                of: revision(2, os: "6.0.0", tills: tills), cluster, from: revision(1, tills: tills))
            return Forecast(of: change, runs: [rehearsal.run(1)], trials: [])
        }
        let held = try forecast(small, maxUnavailable: 1)
        #expect(!held.isSafe && held.ending.message?.contains("t1 was not drained within") == true, "\(held.ending)")
        let down = try forecast(small, maxUnavailable: 2)
        #expect(!down.isSafe && down.ending == .completes && down.workloads.map(\.stayReady) == [0])
        // Without taints, the control plane takes the pods.
        small.json["spec", "pools"] = [
            ["name": "masters", "role": "control-plane", "hosts": ["m1", "m2", "m3"], "taints": []],
            ["name": "tills", "role": "worker", "hosts": ["t1"]],
        ]
        #expect(try forecast(small, maxUnavailable: 1).isSafe)
    }

    @Test("Pods that tolerate a cordon return to the only host that can run them, and are down with it")
    func podsThatTolerateCordon() throws {
        var small = cluster
        small.json["spec", "pools"] = [
            ["name": "masters", "role": "control-plane", "hosts": ["m1", "m2", "m3"]],
            ["name": "tills", "role": "worker", "hosts": ["t1"]],
        ]
        let cordon: JSONValue = ["key": "node.kubernetes.io/unschedulable", "operator": "Exists"]
        let tills = tills(maxUnavailable: 1, tolerations: [cordon])
        let (rehearsal, change) = try rehearsal(
            of: revision(2, os: "6.0.0", tills: tills), small, from: revision(1, tills: tills))
        let forecast = Forecast(of: change, runs: [rehearsal.run(1)], trials: [])
        #expect(forecast.ending == .completes && !forecast.isSafe, "\(forecast.text)")
        #expect(forecast.workloads.map(\.stayReady) == [0])
    }

    @Test("A single pod without a budget is briefly unavailable, which the forecast reports as safe")
    func singlePodIsSafe() throws {
        var layer = pods("Deployment", ["replicas": 1])
        layer["manifests"] = (layer["manifests"]?.arrayValue?.first).map { .array([$0]) }
        let (rehearsal, change) = try rehearsal(
            of: revision(2, os: "6.0.0", tills: layer), from: revision(1, tills: layer))
        var run = rehearsal.run(1)
        let forecast = Forecast(of: change, runs: [run], trials: [])
        #expect(forecast.isSafe && forecast.workloads.map(\.stayReady) == [0], "\(forecast.text)")
        #expect(forecast.text.contains("store/store: not ready for"))
        run.workloads[0].isDown = true
        #expect(!Forecast(of: change, runs: [run], trials: []).isSafe)
    }

    @Test("The pods of a StatefulSet restart one at a time and wait for the host that has their volumes")
    func statefulSetRestartsInOrder() throws {
        let spec: JSONValue = ["replicas": 2, "volumeClaimTemplates": [["metadata": ["name": "data"]]]]
        let from = revision(1, tills: pods("StatefulSet", spec))
        let rebooted = revision(2, os: "6.0.0", tills: pods("StatefulSet", spec))
        let replaced = revision(2, tills: pods("StatefulSet", image: "two", spec))
        for (target, short) in [(rebooted, Duration.seconds(60)), (replaced, .seconds(3))] {
            let (rehearsal, change) = try rehearsal(of: target, from: from)
            let forecast = Forecast(of: change, runs: [rehearsal.run(1)], trials: [])
            let store = try #require(forecast.workloads.first)
            #expect(forecast.isSafe && store.kind == "StatefulSet", "\(forecast.text)")
            #expect((store.pods, store.stayReady, store.mustStay) == (2, 1, 1))
            #expect(store.shortage?.typical ?? .zero >= short)
        }
    }

    @Test("A DaemonSet on a single host is down with it, and a changed DaemonSet is replaced host by host")
    func daemonSetOnSingleHost() throws {
        let (from, rebooted) = (
            revision(1, tills: pods("DaemonSet")), revision(2, os: "6.0.0", tills: pods("DaemonSet"))
        )
        func forecast(_ target: ClusterRevision, tills: [String]) throws -> Forecast {
            var cluster = cluster
            cluster.json["spec", "pools"] = [
                ["name": "masters", "role": "control-plane", "hosts": ["m1", "m2", "m3"]],
                ["name": "tills", "role": "worker", "hosts": JSONValue(tills)],
            ]
            let (rehearsal, change) = try rehearsal(of: target, cluster, from: from)
            return Forecast(of: change, runs: [rehearsal.run(1)], trials: [])
        }
        #expect(try forecast(rebooted, tills: ["t1", "t2"]).isSafe)
        let alone = try forecast(rebooted, tills: ["t1"])
        #expect(alone.isSafe && alone.workloads.map(\.stayReady) == [0] && alone.workloads.first?.kind == "DaemonSet")
        let changed = try forecast(revision(2, tills: pods("DaemonSet", image: "two")), tills: ["t1", "t2"])
        #expect(changed.isSafe && changed.workloads.map(\.stayReady) == [1], "\(changed.text)")
    }

    @Test("A change to a DaemonSet of the pod network is never called safe")
    func networkChangeIsUnknown() throws {
        let layers = ["one", "two"].map { image -> JSONValue in
            var layer = RevisionLayer(json: pods("DaemonSet", image: image))
            layer.type = .cni
            return layer.json
        }
        let (from, to) = (revision(1, tills: layers[0]), revision(2, tills: layers[1]))
        let change = ProposedChange(
            cluster: cluster, from: from, to: to, plan: UpdatePlan(from: from, to: to, hosts: [], pools: []))
        let unknown = "how the DaemonSet store/store handles its change, which could fail on every host"
        #expect(change.notRehearsed == [unknown])
    }

    @Test(
        "The pods of a site's own workload move to a control plane without a taint, if it has room for them",
        arguments: [("4", true), ("1", false)])
    func usesSiteWorkloads(cores: String, completes: Bool) throws {
        var small = cluster
        small.json["spec", "pools"] = [
            ["name": "masters", "role": "control-plane", "hosts": ["m1"]],
            ["name": "tills", "role": "worker", "hosts": ["t1"]],
        ]
        let nodes = [("m1", cores), ("t1", "4")].map { name, cores -> Node in
            var node = Node(name: name)
            node.json["status", "allocatable"] = ["cpu": .string(cores), "pods": "110"]
            return node
        }
        let pods = ["own-a", "own-b"].map { name -> Pod in
            var pod = Pod(namespace: "shop", name: name)
            pod.labels = ["app": "own"]
            pod.spec = ["nodeName": "t1", "containers": [["resources": ["requests": ["cpu": "2"]]]]]
            pod.setController(Deployment(namespace: "shop", name: "own"))
            return pod
        }
        var budget = PodDisruptionBudget(namespace: "shop", name: "own")
        budget.spec = ["minAvailable": 1, "selector": ["matchLabels": ["app": "own"]]]
        let site = SiteWorkloads(nodes: nodes, pods: pods, budgets: [budget])
        let (rehearsal, change) = try rehearsal(of: revision(2, os: "6.0.0"), small, site: site)
        let forecast = Forecast(of: change, runs: [rehearsal.run(1)], trials: [])
        #expect((forecast.ending == .completes) == completes, "\(forecast.text)")
        #expect(completes || forecast.text.contains("PodDisruptionBudget shop/own"), "\(forecast.text)")
        #expect(forecast.workloads.map(\.stayReady) == [1])
    }

    @Test("CoreDNS keeps a pod through every drain, even if both start on one host")
    func protectsCoreDNS() throws {
        var small = cluster
        small.json["spec", "pools"] = [["name": "masters", "role": "control-plane", "hosts": ["m1", "m2", "m3"]]]
        let pods = ["coredns-a", "coredns-b"].map { name -> Pod in
            var pod = Pod(namespace: "kube-system", name: name)
            pod.labels = ["k8s-app": "kube-dns"]
            pod.nodeName = "m1"
            pod.setController(Deployment(namespace: "kube-system", name: "coredns"))
            return pod
        }
        let site = SiteWorkloads(nodes: ["m1", "m2", "m3"].map { Node(name: $0) }, pods: pods, budgets: [])
        let (rehearsal, change) = try rehearsal(of: revision(2, os: "6.0.0"), small, site: site)
        let forecast = Forecast(of: change, runs: [rehearsal.run(1)], trials: [])
        #expect(forecast.ending == .completes, "\(forecast.text)")
        var dns = try #require(forecast.workloads.first { $0.name == "coredns" })
        #expect(dns.stayReady == 1 && dns.mustStay == 1 && !dns.isHarmed)
        (dns.stayReady, dns.mustStay) = (0, 0)
        #expect(dns.isHarmed)
    }

    @Test("Times are scaled to earlier updates of the same kind, apart from those that were held up")
    func usesPrecedents() throws {
        let (rehearsal, proposed) = try rehearsal(
            of: revision(2, tills: tills(maxUnavailable: 1, image: "two")),
            from: revision(1, tills: tills(maxUnavailable: 1)))
        let (same, other) = (proposed.plan.record, PlanRecord())
        let history = [(same, 200), (same, 9000), (same, 9001), (other, 5), (other, 6)].map { plan, seconds in
            var update = ClusterUpdate(namespace: "shops", name: "took-\(seconds)")
            (update.plan, update.phase) = (plan, .completed)
            (update.startedAt, update.completedAt) = (Timestamp(seconds: 0), Timestamp(seconds: Int64(seconds)))
            return update
        }
        var change = proposed
        change.findPrecedents(in: history)
        let forecast = Forecast(of: change, runs: [rehearsal.run(1)], trials: [])
        let scaled = forecast.scaled(to: change.precedents)
        #expect(scaled.total?.typical == .seconds(200) && scaled.precedents == 1)
        #expect(forecast.record.scaled(to: change.precedents) == scaled.record)
    }

    @Test("The forecast uses the durations of earlier updates")
    func usesObservedDurations() throws {
        func forecast(_ updates: [ClusterUpdate]) throws -> Forecast {
            let (_, change) = try rehearsal(of: revision(2, os: "6.0.0"))
            let timed = ProposedChange(
                cluster: cluster, from: change.from, to: change.to, plan: change.plan,
                durations: StepDurations(observedIn: updates))
            let rehearsal = try Rehearsal(of: timed)
            return Forecast(of: timed, runs: [rehearsal.run(1), rehearsal.run(2)], trials: [])
        }
        let usual = try forecast([])
        #expect(usual.json["durations"] == "Defaults" && usual.text.contains("no history"))
        let phases: [(String, Int)] = [
            ("Accepted", 0), ("Downloading", 1), ("Writing", 301), ("Prepared", 361), ("Rebooting", 370),
            ("Validating", 670), ("Done", 770),
        ]
        var update = ClusterUpdate(namespace: "shops", name: "before")
        update.json["status", "hosts"] = [
            [
                "name": "m1",
                "phases": .array(
                    phases.map { phase, at in
                        [
                            "phase": .string(phase),
                            "since": .string(Timestamp(seconds: 1_700_000_000 + Int64(at)).rfc3339),
                        ]
                    }),
            ]
        ]
        let slow = try forecast([update])
        #expect(slow.json["durations"] == "Mixed", "no earlier update installed another Kubernetes version")
        #expect(slow.text.contains("earlier updates (download, write, restart, validate)"))
        for (host, before) in zip(slow.hosts, usual.hosts) {
            let (down, downBefore) = (try #require(host.down), try #require(before.down))
            // Five minutes, plus or minus a fifth, and 40 seconds until the services are up.
            #expect(down.atLeast >= .seconds(260) && down.atMost <= .seconds(420), "\(down)")
            // By default up to 50 seconds, and the same 40 seconds, with the same margin.
            #expect(downBefore.atMost <= .seconds(110), "\(downBefore)")
        }
    }

    @Test("An update of many machines that start slowly completes, although it takes hours")
    func slowMachinesComplete() throws {
        var cluster = cluster
        cluster.json["spec", "pools"] = [
            ["name": "masters", "role": "control-plane", "hosts": ["m1", "m2", "m3"]],
            ["name": "tills", "role": "worker", "hosts": ["t1", "t2", "t3", "t4"]],
        ]
        let (_, change) = try rehearsal(of: revision(2, os: "6.0.0"), cluster)
        let restart: JSONValue = [
            "step": "Restart", "atLeastSeconds": 1600, "atMostSeconds": 1700, "observations": 9,
        ]
        let slow = ProposedChange(
            cluster: cluster, from: change.from, to: change.to, plan: change.plan,
            durations: StepDurations(json: [restart]))
        let run = try Rehearsal(of: slow).run(1)
        #expect(run.ending == .completes && run.length > .seconds(7 * 1600), "\(run.ending) after \(run.length)")
    }

    @Test("The host with the etcd leader is the last one of the control plane", arguments: ["m1", "m2", "m3"])
    func etcdLeaderIsLast(name: String) throws {
        var led = cluster
        led.datastoreLeader = name
        let (rehearsal, change) = try rehearsal(of: revision(2, os: "6.0.0"), led)
        let forecast = Forecast(of: change, runs: [rehearsal.run(1)], trials: [])
        #expect(forecast.hosts.map(\.name).firstIndex(of: name) == 2)
    }

    @Test("Hosts that a halted rollout has already updated start from its revision")
    func startsFromHaltedRevision() throws {
        let hosts = cluster.pools.flatMap { pool in
            pool.hosts.map { PlannedHost(name: $0, pool: pool.name, role: pool.role) }
        }
        let (from, halted) = (revision(1), revision(2, os: "6.0.0"))
        let to = revision(3, os: "6.0.0", tills: tills(maxUnavailable: 1))
        func change(moved: [String]) -> ProposedChange {
            var plan = UpdatePlan(from: from, to: to, hosts: hosts, pools: cluster.pools.map(\.name)).record.json
            plan["hosts"] = .array(
                (plan["hosts"]?.arrayValue ?? []).map { host in
                    var host = host
                    let isMoved = moved.contains(host["name"]?.stringValue ?? "")
                    host["from"] = .string(isMoved ? halted.name : from.name)
                    return host
                })
            return ProposedChange(
                cluster: cluster, from: from, to: to, plan: UpdatePlan(PlanRecord(json: plan), from: from, to: to),
                revisions: [from, halted, to])
        }
        #expect(change(moved: []).origins.isEmpty && change(moved: ["m1"]).origins == [halted])
        let run = try Rehearsal(of: change(moved: ["m1"])).run(1)
        #expect(run.ending == .completes)
        let down = Set(run.hosts.filter { ($0.down ?? .zero) > .zero }.map(\.name))
        #expect(down == ["m2", "m3", "t1", "t2"], "m1 has the desired system already")
    }

    @Test("The revert of an update that no host has kept is safe")
    func revertsToWhatRuns() throws {
        let (rehearsal, _) = try rehearsal(of: revision(3))
        for run in [rehearsal.run(1)] + rehearsal.scenarios.map(rehearsal.run) {
            #expect(run.ending == .completes && run.apiDowntime == .zero && run.workloadsDown.isEmpty)
        }
    }

    @Test("A slow registry delays the rollout, and a lost link does not stop it")
    func survivesRegistryAndLinkOutages() throws {
        let (rehearsal, _) = try rehearsal(of: revision(2, os: "6.0.0"))
        let smooth = rehearsal.run(1)
        let late = rehearsal.run(.registryDown)
        #expect(late.ending == .completes && late.length >= .seconds(600) && late.length > smooth.length)
        #expect(rehearsal.run(.linkDown).ending == .completes)
    }
}
