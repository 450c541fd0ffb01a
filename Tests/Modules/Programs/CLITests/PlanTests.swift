import APIMachinery
import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import RegistryClient
import ResourceClient
import Revisions
import TestSupport
import Testing

@testable import CLI
@testable import Planning

@Suite("corbel plan")
struct PlanTests {
    /// Runs `body` with a hub that has the profile, a cluster of it, and the revision that a reconciler creates.
    private func withCluster(
        of profile: String = Samples.profile(),
        _ body: @escaping @Sendable (TestHub, EdgeCluster) async throws -> Void
    ) async throws {
        try await TestHub.run { hub in
            let applied = try await hub.corbel(
                "apply", "--no-wait", "-f", "-", input: profile + "---\n" + Samples.cluster)
            try #require(applied.code == 0, "\(applied)")
            let snapshot = try await hub.planSnapshot()
            let found = try #require(snapshot.clusters.first)
            let plan = try await snapshot.input(for: found).plan()
            let revision = try await hub.client.create(plan.revision, by: "test")
            var cluster = Samples.healthy(found)
            cluster.currentRevision = revision.name
            cluster.latestRevision = revision.name
            try await body(hub, try await hub.client.updateStatus(cluster, by: "test"))
        }
    }

    @Test("The plan of a new cluster shows all layers and hosts, and exits with 2")
    func plansNewCluster() async throws {
        try await TestHub.run { hub in
            try await hub.write("all.yaml", Samples.profile() + "---\n" + Samples.cluster)
            let run = try await hub.corbel("plan", "-f", "all.yaml")
            // Packs and profiles that do not exist yet are part of the plan.
            #expect(run.code == 2, "\(run)")
            for part in [
                "edgecluster.corbel.dev/site would be created", "(new cluster)", "+ os (os, profile base)", "1. host-1",
            ] {
                #expect(run.results.contains(part), "\(part) in \(run.results)")
            }
            #expect(run.results.contains("Before its hosts can join:\n    blocks: host-1 is not registered"))
            var host = EdgeHost(namespace: "default", name: "host-1")
            host.consumerCluster = "other"
            _ = try await hub.client.create(host, by: "test")
            let claimed = try await hub.corbel("plan", "-f", "all.yaml", "--rehearse")
            #expect(claimed.results.contains("host-1 belongs to the EdgeCluster other"), "\(claimed)")
            #expect(claimed.progress.contains("site does not exist yet"), "\(claimed)")
        }
    }

    @Test("A CA rotation starts with its first step, and does not take another change along")
    func plansRotation() async throws {
        try await withCluster { hub, _ in
            let shown = try await hub.corbel("cluster", "rotate-ca", "site", "--dry-run")
            #expect(shown.code == 0 && shown.results.contains("rotation 1, step Trust"), "\(shown)")
            let refused = try await hub.corbel("cluster", "rotate-ca", "site", "--yes")
            #expect(refused.code == 1 && refused.progress.contains("pass --downtime"), "\(refused)")
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Samples.profile(maxPods: 50))
            let mixed = try await hub.corbel("cluster", "rotate-ca", "site", "--yes", "--downtime")
            #expect(mixed.code == 1 && mixed.progress.contains("has another change"), "\(mixed)")
        }
    }

    @Test("The plan of a running cluster shows its new endpoint")
    func plansEndpoint() async throws {
        try await withCluster { hub, cluster in
            var running = cluster
            running.owner = .site
            running.firstEndpoint = NetworkSpec().endpoint
            _ = try await hub.client.updateStatus(running, by: "test")
            let changed = Samples.cluster + "  network: {controlPlaneEndpoint: {host: 192.0.2.9}}\n"
            let run = try await hub.corbel("plan", "-f", "-", input: changed)
            #expect(run.code == 2 && run.results.contains("controlPlaneEndpoint: none -> 192.0.2.9:6443"), "\(run)")
        }
    }

    @Test("The plan of a cluster that is still being created says so")
    func reportsProvisioningCluster() async throws {
        try await withCluster { hub, cluster in
            var provisioning = cluster
            provisioning.phase = .provisioning
            provisioning.currentRevision = nil
            provisioning.json["status", "readyHosts"] = 0
            _ = try await hub.client.updateStatus(provisioning, by: "test")
            let run = try await hub.corbel("plan", "site")
            #expect(run.code == 0 && run.results.contains("still being created: 0 of 1 hosts are ready"), "\(run)")
            #expect(run.results.contains("blocks: host-1 is not registered"), "\(run)")
        }
    }

    @Test("A cluster may still get an older Kubernetes while it has installed nothing")
    func startsPendingClusterAnew() async throws {
        try await withCluster { hub, cluster in
            var new = cluster
            new.currentRevision = nil
            for (phase, code) in [(EdgeCluster.Phase.pending, 2), (.provisioning, 1)] {
                new.phase = phase
                new = try await hub.client.updateStatus(new, by: "test")
                let run = try await hub.corbel("plan", "-f", "-", input: Samples.profile(kubernetes: "1.31.1"))
                #expect(run.code == code, "\(run)")
            }
        }
    }

    @Test("A plan predicts the conflicts that its apply would meet")
    func predictsFieldConflicts() async throws {
        try await withCluster { hub, cluster in
            _ = try await hub.client.patch(
                cluster.key, .merge, ["spec": ["paused": true]], subresource: nil, .init(fieldManager: "other"))
            let input = Samples.cluster + "  paused: false\n"
            let plan = try await hub.corbel("plan", "-f", "-", input: input)
            #expect(plan.code == 2 && plan.results.contains("site .spec.paused: conflict with \"other\""), "\(plan)")
            let refused = try await hub.corbel("apply", "--no-wait", "-f", "-", input: input)
            #expect(refused.code == 1 && refused.progress.contains("--force-conflicts"), "\(refused)")
        }
    }

    @Test("A plan announces the evictions of a new taint", arguments: ["NoExecute", "NoSchedule"])
    func announcesEvictions(effect: String) async throws {
        try await withCluster { hub, _ in
            let input = Samples.cluster.replacing("[host-1]", with: "[host-1], taints: [{key: gpu, effect: \(effect)}]")
            let plan = try await hub.corbel("plan", "-f", "-", input: input)
            #expect(plan.code == 2 && plan.results.contains("so they stay down") == (effect == "NoExecute"), "\(plan)")
        }
    }

    @Test("A plan exits with 0 if nothing changes, and otherwise with 2 and the impact, rule and hosts")
    func exitCodeReflectsChanges() async throws {
        try await withCluster { hub, _ in
            let same = try await hub.corbel("plan", "-f", "-", input: Samples.profile())
            #expect(same.code == 0 && same.results == "No changes.\n", "\(same)")
            let whole = try await hub.corbel("plan", "site")
            #expect(whole.code == 0 && whole.results.contains("No changes to what its hosts run."), "\(whole)")
            let changed = try await hub.corbel("plan", "-f", "-", "-o", "json", input: Samples.profile(maxPods: 200))
            #expect(changed.code == 2, "\(changed)")
            let plan = try #require(try changed.json["clusters"]?.arrayValue?.first)
            #expect(plan["impact"] == "ServiceRestart")
            let change = plan["layers"]?.arrayValue?.first?["changes"]?.arrayValue?.first
            #expect(change?["path"]?.stringValue?.contains("maxPods") == true)
            #expect(change?["hosts"] == ["host-1"])
            #expect(change?["rule", "id"]?.stringValue?.isEmpty == false)
            #expect(plan["findings"]?.arrayValue?.map { $0["reason"] } == ["HostNotRegistered"], "\(plan)")
            let text = try await hub.corbel("plan", "-f", "-", input: Samples.profile(maxPods: 200))
            #expect(text.results.contains("Before you approve:\n    risk: host-1 is not registered"))
            #expect(try await hub.corbel("plan").code == 0, "a plan changes nothing")
        }
    }

    /// Returns the pack of a chart, and a profile with it.
    private func profile(withChart version: String) async throws -> String {
        let words = [
            "pack", "push", "-", "--print", "--name=shop", "--pack-version=\(version)", "--target-namespace=shop",
        ]
        let pack = try await CommandLineRun(words, in: "/", input: ChartOutput.text(version: version))
        let variables = "  variables: [{name: domain, default: shop.example}, {name: password, default: secret}]\n"
        let profile = Samples.profile().replacing("type: infra", with: "type: full")
            .replacing("  layers:\n", with: variables + "  layers:\n")
        return pack.results + "---\n" + profile
            + "  - {name: shop, type: addon, pack: {name: shop, version: \(version)}}\n"
    }

    @Test("A chart becomes a layer, and the plan shows what its next version changes")
    func plansChartUpgrade() async throws {
        let next = try await profile(withChart: "1.5.0")
        try await withCluster(of: profile(withChart: "1.4.0")) { hub, cluster in
            let name = try #require(cluster.currentRevision)
            let revision = try await hub.client.find(ClusterRevision.self, namespace: "default", name: name)
            let objects = try await hub.planning().embedded(try #require(revision)).layers.last?.manifests ?? []
            #expect(objects.first { $0.kind == "ConfigMap" }?.json["data", "domain"] == "shop.example")
            let secret = try #require(objects.first { $0.kind == "Secret" })
            #expect(!SecretPlaceholder.variables(in: secret.json).isEmpty, "the data of a Secret is in no layer")
            let run = try await hub.corbel("plan", "-f", "-", "-o", "json", input: next)
            #expect(run.code == 2, "\(run)")
            let layers = try run.json["clusters"]?.arrayValue?.first?["layers"]?.arrayValue
            let changes = layers?.first?["changes"]?.arrayValue
            #expect(
                changes?.map { $0["path"] } == [
                    "version", "manifests/Deployment.apps shop/shop", "hooks/Job.batch shop/shop-migrate",
                ])
            #expect(changes?.dropFirst().first?["to"]?.encodedText.contains("shop:1.5.0") == true, "\(run)")
        }
    }

    @Test("A rehearsal uses the cluster's own revisions, and shows that the loss of a lone host stops the cluster")
    func rehearsesSingleHostCluster() async throws {
        try await withCluster { hub, _ in
            let input = Samples.profile(kubernetes: "1.33.7")
            let run = try await hub.corbel("plan", "-f", "-", "--rehearse", "-o", "json", input: input)
            #expect(run.code == 2, "\(run)")
            let forecast = try #require(try run.json["clusters"]?.arrayValue?.first?["forecast"])
            #expect(forecast["ending"] == "Completes")
            #expect(forecast["hosts"]?.arrayValue?.map { $0["name"] } == ["host-1"])
            #expect((forecast["totalSeconds", "typical"]?.intValue ?? 0) > 10)
            let unavailable = forecast["faultScenarios"]?.arrayValue?.first { $0["scenario"] == "HostStaysDown" }
            #expect(unavailable?["host"] == "host-1" && unavailable?["apiAvailable"] == false, "\(forecast)")
            #expect(forecast["safe"] == false)
            let text = try await hub.corbel("plan", "-f", "-", "--rehearse", input: input)
            #expect(text.results.contains("host-1 does not come back: waits"), "\(text.results)")
            #expect(try await hub.corbel("plan").code == 0, "a rehearsal changes nothing")
        }
    }

    @Test("A rehearsal does not pass for safe if the API server would refuse an object")
    func qualifiesRehearsal() async throws {
        let profile = Samples.profile().replacing("type: infra", with: "type: full")
        let manifest = "{apiVersion: v1, kind: ConfigMap, metadata: {name: web}, data: {size: 4}}"
        let layer = "  - {name: web, type: addon, manifests: [{name: web, content: '\(manifest)'}]}\n"
        try await withCluster(of: profile) { hub, _ in
            let run = try await hub.corbel("plan", "-f", "-", "--rehearse", input: profile + layer)
            #expect(run.code == 1 && run.results.contains("\nNot safe: the rehearsal assumes"), "\(run)")
        }
    }

    @Test("A probe of a storage system does not block a rehearsal, and is listed as not rehearsed")
    func listsProbeAsNotRehearsed() async throws {
        let pack = "pack: {name: cni-cilium-oss, version: 1.18.4}"
        let volume = "{apiVersion: longhorn.io/v1beta2, kind: Volume, namespace: storage, name: data}"
        let probe = "{name: resynced, object: \(volume), path: status.robustness, equals: healthy}"
        func probed(_ profile: String) -> String {
            profile.replacing(pack, with: "\(pack), readyToProceed: [\(probe)]")
        }
        let input = probed(Samples.profile(kubernetes: "1.33.7"))
        try await withCluster(of: probed(Samples.profile())) { hub, _ in
            let run = try await hub.corbel("plan", "-f", "-", "--rehearse", "-o", "json", input: input)
            let forecast = try #require(try run.json["clusters"]?.arrayValue?.first?["forecast"], "\(run)")
            let unknown =
                "how long each host waits for the probe resynced: "
                + #"Volume storage/data has "healthy" at status.robustness"#
            #expect(forecast["ending"] == "Completes" && forecast["notRehearsed"] == [.string(unknown)])
            let text = try await hub.corbel("plan", "-f", "-", "--rehearse", input: input)
            #expect(text.results.contains("unknown: \(unknown)\n"), "\(text.results)")
        }
    }

    @Test("A cluster that cannot be rehearsed keeps its plan, and the command says why and fails")
    func keepsPlanIfRehearsalFails() async throws {
        // The cluster has one host, on which only one of the pods finds its port free.
        let pod = "{containers: [{name: web, image: web, ports: [{containerPort: 80, hostPort: 80}]}]}"
        let template = "{metadata: {labels: {app: web}}, spec: \(pod)}"
        let spec = "{replicas: 2, selector: {matchLabels: {app: web}}, template: \(template)}"
        let manifest = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: web}, spec: \(spec)}"
        let layer = "  - {name: web, type: addon, manifests: [{name: web, content: '\(manifest)'}]}\n"
        let (before, after) = (Samples.profile(), Samples.profile(kubernetes: "1.33.7"))
        let input = after.replacing("type: infra", with: "type: full") + layer
        try await withCluster(of: before.replacing("type: infra", with: "type: full") + layer) { hub, _ in
            let run = try await hub.corbel("plan", "-f", "-", "--rehearse", "-o", "json", input: input)
            #expect(run.code == 1 && run.progress.contains("does not come up in the simulation"), "\(run)")
            let plan = try #require(try run.json["clusters"]?.arrayValue?.first)
            #expect(plan["cluster"] == "site" && plan["forecast"] == nil, "\(plan)")
            #expect(try run.json["failed"]?.arrayValue?.map { $0["name"] } == ["site"])
        }
    }

    @Test("Hosts that join are part of a plan")
    func includesJoiningHosts() async throws {
        try await withCluster { hub, _ in
            let worker = "  - {name: workers, role: worker, hosts: [host-2]}\n"
            let run = try await hub.corbel("plan", "-f", "-", input: Samples.cluster + worker)
            #expect(run.code == 2 && run.results.contains("+ host-2 joins pool workers"), "\(run)")
        }
    }

    @Test("A change that cannot be resolved is an error, with the reason")
    func failsForUnresolvableChange() async throws {
        try await withCluster { hub, _ in
            let run = try await hub.corbel("plan", "-f", "-", input: Samples.profile(kubernetes: "1.36.0"))
            #expect(run.code == 1 && run.progress.contains("one minor version at a time"), "\(run)")
        }
    }

    @Test("An invalid cluster does not prevent the plan of another one")
    func invalidClusterDoesNotBlockOthers() async throws {
        try await withCluster { hub, cluster in
            var refused = cluster
            refused.json["spec", "profiles"] = [["name": "gone", "version": "1.0.0"]]
            refused = try await hub.client.update(refused, by: "test")
            let condition = Condition(.profilesResolved, .isFalse, reason: "ProfileNotFound", message: "no profile")
            refused.set(condition, now: Timestamp(seconds: 0))
            _ = try await hub.client.updateStatus(refused, by: "test")
            let other = Samples.cluster.replacing("name: site", with: "name: other")
            let plan = try await hub.corbel("plan", "-f", "-", input: other)
            #expect(plan.code == 2 && plan.results.contains("Cluster other: "), "\(plan)")
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: other)
            let all = try await hub.corbel("plan", "--out", "plan.json", "-o", "json")
            #expect(all.code == 1 && all.progress.contains("site cannot be planned"), "\(all)")
            #expect(all.progress.contains("the plan was not saved"), "\(all)")
            #expect(try all.json["clusters"]?.arrayValue?.map { $0["cluster"] } == ["other"])
            #expect(try all.json["failed"]?.arrayValue?.map { $0["name"] } == ["site"])
            let named = try await hub.corbel("plan", "site")
            #expect(named.code == 1 && named.results.isEmpty, "\(named)")
        }
    }

    @Test("A plan leaves out clusters whose updates have nothing to do with the change")
    func omitsUnaffectedClusters() async throws {
        try await withCluster { hub, cluster in
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Samples.profile(maxPods: 200))
            let snapshot = try await hub.planSnapshot()
            var waiting = cluster
            waiting.latestRevision = try await hub.client.create(
                try await snapshot.input(for: cluster).plan().revision, by: "test"
            ).name
            _ = try await hub.client.updateStatus(waiting, by: "test")
            let other = Samples.cluster.replacing("name: site", with: "name: other")
            let pack = """
                ---
                apiVersion: corbel.dev/v1alpha1
                kind: Pack
                metadata: {name: web-1.0.0}
                spec: {name: web, version: 1.0.0, layer: addon}

                """
            for input in [other, other + pack] {
                let run = try await hub.corbel("plan", "-f", "-", "-o", "json", input: input)
                #expect(try run.json["clusters"]?.arrayValue?.map { $0["cluster"] } == ["other"], "\(run)")
            }
            #expect(try await hub.corbel("plan", "site").code == 2)
        }
    }

    @Test("Without files, a plan shows what is pending or was aborted, and how to continue")
    func showsPendingAndAbortedChanges() async throws {
        try await withCluster { hub, cluster in
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Samples.profile(maxPods: 200))
            let snapshot = try await hub.planSnapshot()
            let next = try await hub.client.create(try await snapshot.input(for: cluster).plan().revision, by: "test")
            var waiting = cluster
            waiting.latestRevision = next.name
            _ = try await hub.client.updateStatus(waiting, by: "test")
            var update = Samples.update()
            (update.name, update.toRevision) = (next.name, next.name)
            update.json["spec", "forecast"] = ["toRevision": .string(next.name), "safe": true, "ending": "Completes"]
            _ = try await hub.client.create(update, by: "test")
            let run = try await hub.corbel("plan")
            #expect(run.code == 2 && run.results.contains("\n    corbel approve \(next.name) -n default\n"), "\(run)")
            #expect(run.results.contains("\nForecast:\n    not safe; 1 finding"), "\(run)")
            let plan = try await hub.corbel("plan", "-o", "json").json["clusters"]?.arrayValue?.first
            #expect(plan?["forecast", "ending"] == "Completes" && plan?["forecast", "safe"] == false, "\(run)")
            #expect(try await hub.corbel("rollout", "abort", next.name, "--no-wait").code == 0)
            let aborted = try await hub.corbel("plan")
            #expect(aborted.results.hasPrefix("This change was aborted: "), "\(aborted)")
            #expect(aborted.results.contains("\n    corbel rollout revert site -n default\n"), "\(aborted)")
        }
    }

    @Test("The hub resolves only for users who may read what a plan shows, and only objects of the project")
    func authorizesResolution() async throws {
        try await TestHub.run { hub in
            let cluster = EdgeCluster(namespace: "default", name: "site")
            let stranger = await #expect(throws: StatusError.self) {
                try await hub.planning(as: "stranger").resolve(PlanRequest(cluster: cluster, objects: []))
            }
            #expect(stranger?.reason == .forbidden)
            let foreign = PlanRequest(cluster: cluster, objects: [Unstructured(Pack(namespace: "other", name: "a"))])
            let mixed = await #expect(throws: StatusError.self) { try await hub.planning().resolve(foreign) }
            #expect(mixed?.reason == .badRequest)
        }
    }

    @Test("A plan reads the history of its cluster, and not that of the whole project")
    func readsOnlyOwnHistory() async throws {
        let server = ScriptedHTTPClient { _ in HTTPResponse(status: 200, body: Array("{}".utf8)) }
        let client = KubeClient(server: "https://hub", httpClient: server, registry: .hub)
        let planning = PlanningClient(
            server: "https://hub", http: server, registry: RegistryClient(url: "https://hub", http: server),
            time: ManualClock())
        let snapshot = try await PlanSnapshot(client, planning: planning, namespaces: ["default"], applied: [])
        let cluster = EdgeCluster(namespace: "default", name: "site")
        _ = try await snapshot.input(for: cluster, withRevisions: ["site-1-1-0123456789"])
        let read = server.calls.map(\.url).filter { $0.contains("/clusterrevisions") || $0.contains("/clusterupdates") }
        #expect(
            read.map { $0.split(separator: "/").last } == [
                "clusterupdates?labelSelector=cluster.x-k8s.io%2Fcluster-name%3Dsite&limit=500",
                "site-1-1-0123456789",
            ])
    }

    @Test("A saved plan is applied exactly")
    func appliesSavedPlan() async throws {
        try await withCluster { hub, _ in
            let plan = try await hub.corbel(
                "plan", "-f", "-", "--out", "plan.json", input: Samples.profile(maxPods: 200))
            #expect(plan.code == 2 && plan.progress.contains("corbel apply --plan plan.json"), "\(plan)")
            let entry = try await LinuxFiles().entry(at: "\(hub.directory)/plan.json")
            #expect(entry?.mode == 0o600)
            let applied = try await hub.corbel("apply", "--plan", "plan.json", "--no-wait")
            #expect(
                applied.code == 0 && applied.results.contains("clusterprofile.corbel.dev/base configured"), "\(applied)"
            )
            let again = try await hub.corbel("apply", "--plan", "plan.json", "--no-wait")
            #expect(again.code == 1 && again.progress.contains("the plan is out of date"), "\(again)")
        }
    }

    @Test("A saved plan is rejected if its input has changed, but not if only a status was reported")
    func rejectsStalePlan() async throws {
        try await withCluster { hub, cluster in
            _ = try await hub.corbel("plan", "-f", "-", "--out", "plan.json", input: Samples.profile(maxPods: 200))
            var reported = cluster
            reported.json["status", "health"] = ["level": "Yellow"]
            _ = try await hub.client.updateStatus(reported, by: "test")
            let dry = try await hub.corbel("apply", "--plan", "plan.json", "--dry-run")
            #expect(dry.code == 0, "\(dry)")
            let worker = "  - {name: workers, role: worker, hosts: [host-2]}\n"
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Samples.cluster + worker)
            let refused = try await hub.corbel("apply", "--plan", "plan.json", "--no-wait")
            #expect(
                refused.code == 1 && refused.progress.contains("EdgeCluster.corbel.dev default/site has changed"),
                "\(refused)")
        }
    }

    @Test("A plan that was edited, and a file that is not a plan, are rejected")
    func rejectsEditedPlan() async throws {
        try await withCluster { hub, _ in
            _ = try await hub.corbel("plan", "-f", "-", "--out", "plan.json", input: Samples.profile(maxPods: 200))
            let bytes = try await LinuxFiles().read("\(hub.directory)/plan.json", limit: 1 << 20)
            try await hub.write("edited.json", String(decoding: bytes, as: UTF8.self).replacing("200", with: "201"))
            let edited = try await hub.corbel("apply", "--plan", "edited.json")
            #expect(edited.code == 1 && edited.progress.contains("was changed after it was saved"), "\(edited)")
            try await hub.write("none.json", "{}")
            #expect(
                try await hub.corbel("apply", "--plan", "none.json").progress.contains(
                    "is not a plan saved by this version"))
            #expect(try await hub.corbel("apply", "--plan", "nowhere.json").code == 1)
        }
    }
}
