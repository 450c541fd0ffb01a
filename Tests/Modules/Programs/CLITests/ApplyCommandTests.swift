import APIMachinery
import APIServer
import CorbelAPI
import EffectsLinux
import Foundation
import KubeClient
import Reports
import ResourceClient
import TestSupport
import Testing

@testable import CLI
@testable import Planning

@Suite("corbel apply, get and delete against a hub", .timeLimit(.minutes(5)))
struct ApplyCommandTests {
    @Test("Objects are created, then unchanged, then configured; get shows them, and delete removes them")
    func appliesGetsAndDeletesObjects() async throws {
        try await TestHub.run { hub in
            try await hub.write("namespace.yaml", "apiVersion: v1\nkind: Namespace\nmetadata: {name: north}\n")
            let created = try await hub.corbel("apply", "-f", "namespace.yaml")
            #expect(created.code == 0 && created.results == "namespace/north created\n", "\(created)")
            #expect(created.progress.isEmpty, "a terminal shows results and progress, so nothing is written to both")
            let same = try await hub.corbel("apply", "-f", "namespace.yaml", "-o", "json")
            #expect(try same.json["objects"]?.arrayValue?.first?["action"] == "unchanged")
            let text = "apiVersion: v1\nkind: Namespace\nmetadata: {name: north, labels: {a: b}}\n"
            let changed = try await hub.corbel("apply", "-f", "-", input: text)
            #expect(changed.results == "namespace/north configured\n", "\(changed)")
            let shown = try await hub.corbel("get", "ns/north", "-o", "yaml")
            #expect(shown.results.contains("a: b") && !shown.results.contains("managedFields"), "\(shown)")
            let table = try await hub.corbel("get", "namespaces")
            #expect(table.results.hasPrefix("NAME"), "\(table)")
            #expect(table.results.contains("\nnorth"))
            let both = try await hub.corbel("get", "ns,edgehosts", "-o", "json")
            #expect(try both.json["items"]?.arrayValue?.contains { $0["metadata", "name"] == "north" } == true)
            #expect(try await hub.corbel("get", "ns,nonsense").progress.contains("no kind \"nonsense\""))
            #expect(try await hub.corbel("get", "ns,edgehosts", "north").progress.contains("a single kind"))
            #expect(try await hub.corbel("get", "clusters").progress.contains("there are no edgeclusters"))
            let deleted = try await hub.corbel("delete", "namespace", "north", "--no-wait")
            #expect(deleted.code == 0, "\(deleted)")
        }
    }

    @Test("On a terminal, delete asks before it deletes a cluster, and deletes it only if the answer is yes")
    func confirmsDeletion() async throws {
        try await TestHub.run { hub in
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Samples.cluster)
            func delete(_ words: String..., answer: String) async throws -> CommandLineRun {
                try await CommandLineRun(
                    ["delete", "--no-wait"] + words, in: hub.directory, input: answer, isInteractive: true)
            }
            let kept = try await delete("ec", "site", answer: "\n")
            #expect(kept.code == 1 && kept.progress.contains("cluster site was not deleted"), "\(kept)")
            #expect(kept.progress.contains("resets its hosts: host-1\n"), "\(kept)")
            #expect(try await hub.corbel("get", "ec", "site").code == 0)
            let deleted = try await delete("ec", "site", answer: "y\n")
            #expect(deleted.code == 0, "\(deleted)")
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Samples.cluster)
            #expect(try await delete("ec", "site", "--yes", answer: "").code == 0)
            _ = try await hub.client.create(Cluster(namespace: "default", name: "site"), by: "test")
            let same = try await delete("clusters.cluster.x-k8s.io", "site", answer: "\n")
            #expect(same.code == 1 && same.progress.contains("cluster site was not deleted"), "\(same)")
        }
    }

    @Test("An outdated copy of an object, or one under another name, is rejected with the fields to remove")
    func rejectsOutdatedExport() async throws {
        try await TestHub.run { hub in
            _ = try await hub.corbel("apply", "-f", "-", input: Samples.profile())
            let copy = try await hub.corbel("get", "clusterprofile", "base", "-o", "yaml").results
            _ = try await hub.corbel("apply", "-f", "-", input: Samples.profile(maxPods: 200))
            for text in [copy, copy.replacing("name: base\n", with: "name: base-1.1.0\n")] {
                let run = try await hub.corbel("apply", "-f", "-", input: text)
                #expect(run.code == 1 && run.progress.contains("then remove metadata.resourceVersion"), "\(run)")
            }
        }
    }

    @Test("A dry run stores nothing")
    func dryRunStoresNothing() async throws {
        try await TestHub.run { hub in
            let run = try await hub.corbel("apply", "--dry-run", "-f", "-", input: Samples.cluster)
            #expect(run.code == 0 && run.results == "edgecluster.corbel.dev/site created (dry run)\n", "\(run)")
            #expect(try await hub.corbel("get", "ec", "site").code == 1)
        }
    }

    @Test("The plan and the check of a new cluster name the OS image that the hub lacks")
    func newClusterPlansAndApplies() async throws {
        try await TestHub.run { hub in
            let profiles = try await hub.corbel("apply", "-f", "-", input: Samples.profile())
            #expect(profiles.code == 0, "\(profiles)")
            let cluster = Samples.cluster.replacing("[host-1]", with: "[host-1, host-2, host-3]")
            let plan = try await hub.corbel("plan", "-f", "-", input: cluster)
            #expect(plan.code == 2 && plan.results.contains("(new cluster)"), "\(plan)")
            #expect(plan.results.contains("blocks: the hub has no image sha256:"), "\(plan)")
            #expect(plan.results.contains("risk: kubeconfigs of site will name a single host"), "\(plan)")
            let applied = try await hub.corbel("apply", "--no-wait", "-f", "-", input: cluster)
            #expect(applied.code == 0 && applied.results == "edgecluster.corbel.dev/site created\n", "\(applied)")
            let check = try await hub.corbel("cluster", "check", "--pre", "site")
            #expect(check.results.contains("× the operating system image is available"), "\(check)")
            let image = try #require(plan.results.split(separator: "no image sha256:").dropFirst().first?.prefix(64))
            try await LinuxFiles().makeDirectory("\(hub.directory)/registry/blobs/default", mode: 0o700)
            try await hub.write("registry/blobs/default/\(image)", "a system")
            let withImage = try await hub.corbel("plan", "site")
            #expect(!withImage.results.contains("the hub has no image"), "\(withImage)")
        }
    }

    @Test("Apply waits until the cluster is healthy, and reports what it waits for")
    func waitsUntilClusterIsHealthy() async throws {
        try await TestHub.run { hub in
            async let run = hub.corbel("apply", "-f", "-", "-o", "json", input: Samples.cluster)
            var cluster: EdgeCluster?
            while cluster == nil {
                cluster = try await hub.client.find(EdgeCluster.self, namespace: "default", name: "site")
            }
            let found = try #require(cluster)
            _ = try await hub.client.updateStatus(Samples.healthy(found), by: "test")
            let result = try await run
            #expect(result.code == 0, "\(result)")
            #expect(try result.json["clusters"]?.arrayValue?.first?["outcome"] == "Healthy")
            #expect(result.progress.contains("site: Running, 1 of 1 hosts ready, health Healthy"))
        }
    }

    @Test("A profile that changes a running cluster reports the waiting update once the hub has created it")
    func reportsPendingUpdate() async throws {
        try await TestHub.run { hub in
            func planned() async throws -> (EdgeCluster, ClusterRevision) {
                let snapshot = try await hub.planSnapshot()
                let cluster = try #require(snapshot.clusters.first)
                return (cluster, try await snapshot.input(for: cluster).plan().revision)
            }
            let all = Samples.profile() + "---\n" + Samples.cluster
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: all)
            var (cluster, first) = try await planned()
            first = try await hub.client.create(first, by: "test")
            cluster = Samples.healthy(cluster)
            (cluster.currentRevision, cluster.latestRevision) = (first.name, first.name)
            cluster = try await hub.client.updateStatus(cluster, by: "test")

            let same = try await hub.corbel("apply", "-f", "-", input: Samples.profile())
            #expect(same.code == 0 && !same.results.contains("approval"), "\(same)")
            async let run = hub.corbel("apply", "-f", "-", input: Samples.profile(maxPods: 200))
            var next = first
            while next.name == first.name { next = try await planned().1 }
            _ = try await hub.client.create(next, by: "test")
            cluster.latestRevision = next.name
            _ = try await hub.client.updateStatus(cluster, by: "test")
            let changed = try await run
            #expect(changed.code == 0 && changed.results.contains("corbel approve \(next.name)"), "\(changed)")
        }
    }

    @Test("A blocked cluster does not hide the results of the others")
    func blockedClusterDoesNotHideOthers() async throws {
        try await TestHub.run { hub in
            func planned(_ name: String) async throws -> (EdgeCluster, ClusterRevision) {
                let snapshot = try await hub.planSnapshot()
                let cluster = try #require(snapshot.clusters.first { $0.name == name })
                return (cluster, try await snapshot.input(for: cluster).plan().revision)
            }
            let names = ["blocked", "invalid", "restored", "site"]
            let clusters = names.map { Samples.cluster.replacing("name: site", with: "name: \($0)") }
            let all = ([Samples.profile()] + clusters).joined(separator: "---\n")
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: all)
            for name in names {
                let first = try await planned(name).1
                _ = try await hub.client.create(first, by: "test")
                var cluster = try await planned(name).0
                if name == "restored" {
                    cluster.annotations["corbel.dev/restored"] = "2026-01-01T00:00:00Z"
                    cluster = try await hub.client.update(cluster, by: "test")
                }
                cluster = Samples.healthy(cluster)
                (cluster.currentRevision, cluster.latestRevision) = (first.name, first.name)
                if name == "invalid" {
                    let condition = Condition(.specValid, .isFalse, reason: "InvalidSpec", message: "two pools")
                    cluster.set(condition, now: Timestamp(seconds: 0))
                }
                _ = try await hub.client.updateStatus(cluster, by: "test")
            }
            let before = try await planned("site").1
            let clock = ManualClock()
            async let run = CommandLineRun(
                ["apply", "--timeout", "5s", "-f", "-"], in: hub.directory, input: Samples.profile(maxPods: 200),
                time: clock)
            var (cluster, next) = try await planned("site")
            while next.name == before.name { (cluster, next) = try await planned("site") }
            cluster.latestRevision = next.name
            _ = try await hub.client.updateStatus(cluster, by: "test")
            // The command sleeps while it waits for a cluster.
            #expect(await clock.waitForSleepers(1))
            clock.pass(.seconds(5))
            let changed = try await run
            #expect(changed.code == 0 && changed.results.contains("corbel approve \(next.name)"), "\(changed)")
            #expect(changed.progress.contains("has not processed the change for blocked yet"), "\(changed)")
            #expect(changed.progress.contains("invalid accepts no changes until its spec is corrected: two pools"))
        }
    }

    @Test("If a profile changes several clusters, the result has their number")
    func summarizesSeveralPendingUpdates() {
        let results = ["a", "b"].map {
            ClusterResult(namespace: "default", name: $0, outcome: .pendingApproval(update: "\($0)-1-2-0"))
        }
        #expect(results.approvalText.hasPrefix("changes 2 clusters; their updates are waiting for approval\n"))
        #expect([results[0]].approvalText == results[0].line)
        #expect([ClusterResult]().approvalText.isEmpty)
    }

    @Test("An aborted update is a failure, and the result suggests reverting it instead of approving it")
    func abortedUpdateSuggestsRevert() {
        let result = ClusterResult(namespace: "berlin", name: "a", outcome: .aborted(update: "a-1-2-0"))
        #expect(result.hasFailed && result.json["update"] == "a-1-2-0")
        #expect(result.line.hasSuffix("\n    corbel rollout revert a -n berlin\n"))
    }

    @Test("All clusters share one timeout, and the result includes the healthy ones")
    func clustersShareOneTimeout() async throws {
        try await TestHub.run { hub in
            let input = ["a", "b"].map { Samples.cluster.replacing("name: site", with: "name: \($0)") }
                .joined(separator: "---\n")
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: input)
            let found = try await hub.client.find(EdgeCluster.self, namespace: "default", name: "b")
            _ = try await hub.client.updateStatus(Samples.healthy(try #require(found)), by: "test")
            let run = try await hub.corbel("apply", "--timeout", "0s", "-f", "-", "-o", "json", input: input)
            #expect(run.code == 1, "\(run)")
            #expect(try run.json["clusters"]?.arrayValue?.map { $0["outcome"] } == ["TimedOut", "Healthy"], "\(run)")
        }
    }

    @Test("If a cluster cannot be created, apply fails with the reason that the reconcilers report")
    func reportsProvisioningFailure() async throws {
        try await TestHub.run(hasControllers: true) { hub in
            let run = try await hub.corbel("apply", "-f", "-", input: Samples.cluster)
            #expect(run.code == 1 && run.results.contains("there is no profile with that name"), "\(run)")
            #expect(run.progress.contains("waiting: no EdgeHost host-1 has registered"), "\(run)")
            let explained = try await hub.corbel("explain", "site")
            #expect(explained.results.contains("ends when:  host-1 registers"), "\(explained)")
        }
    }

    @Test("A command that times out reports what has not happened yet")
    func timeoutNamesPendingWork() async throws {
        try await TestHub.run { hub in
            let run = try await hub.corbel("apply", "--timeout", "0s", "-f", "-", input: Samples.cluster)
            #expect(run.code == 1 && run.results.contains("edgecluster.corbel.dev/site is not healthy yet"), "\(run)")
            _ = try await hub.client.patch(
                EdgeCluster.key(namespace: "default", name: "site"), .merge,
                ["metadata": ["finalizers": ["example.dev/test"]]], subresource: nil, .init(fieldManager: "test"))
            let deletion = try await hub.corbel("delete", "ec", "site", "--timeout", "0s")
            #expect(deletion.code == 1 && deletion.progress.contains("edgecluster/site has not been deleted"))
            #expect(deletion.progress.contains("`corbel explain edgecluster/site -n default`"), "\(deletion)")
        }
    }

    static let badInput: [(text: String, expected: String)] = [
        ("a: [1", "error: standard input:"),
        ("apiVersion: v1\nkind: Nonsense\nmetadata: {name: a}", "(object 1, Nonsense a): the server has no kind"),
        (
            "apiVersion: corbel.dev/v1\nkind: EdgeCluster\nmetadata: {name: a}",
            "does not serve EdgeCluster as corbel.dev/v1"
        ),
        (
            "apiVersion: corbel.dev/v1alpha1\nkind: EdgeCluster\nmetadata: {name: A_}\nspec: {profiles: [], pools: []}",
            "EdgeCluster A_"
        ),
        (
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: nowhere}",
            "hint: the namespace nowhere does not exist"
        ),
        ("", "there are no objects"),
    ]

    @Test("Invalid input gives one line with the location, a hint, and exit code 1")
    func invalidInputErrorsIncludeLocation() async throws {
        try await TestHub.run { hub in
            for (text, expected) in Self.badInput {
                let run = try await hub.corbel("apply", "-f", "-", input: text)
                #expect(run.code == 1 && run.results.isEmpty, "\(run)")
                #expect(run.progress.contains(expected), "\(run.progress)")
                #expect(run.progress.contains("\nhint: "), "\(run.progress)")
            }
        }
    }

    @Test("After a rejected object, apply continues with all objects except clusters")
    func continuesAfterRejectedObject() async throws {
        try await TestHub.run { hub in
            let maps = [("a", "nowhere"), ("b", "default")].map { name, namespace in
                "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: \(name), namespace: \(namespace)}\n---\n"
            }
            let input = maps.joined() + Samples.cluster
            let run = try await hub.corbel("apply", "--no-wait", "-f", "-", "-o", "json", input: input)
            #expect(run.code == 1 && run.progress.contains("the namespace nowhere does not exist"), "\(run)")
            #expect(run.progress.contains("(object 3, EdgeCluster site), which may depend on"), "\(run)")
            #expect(try run.json["objects"]?.arrayValue?.map { $0["name"] } == ["b"], "\(run)")
            #expect(try run.json["failed"]?.arrayValue?.map { $0["name"] } == ["a"], "\(run)")
            let clusters = ["A_", "b"].map { Samples.cluster.replacing("name: site", with: "name: \($0)") }
            let both = try await hub.corbel(
                "apply", "--no-wait", "-f", "-", input: clusters.joined(separator: "---\n"))
            #expect(both.code == 1 && both.results == "edgecluster.corbel.dev/b created\n", "\(both)")
        }
    }

    /// Rejects the ConfigMap `b` with 429 Too Many Requests.
    private struct Overload: AdmissionPlugin {
        let kinds: Set<GroupKind>? = [GroupKind(APIGroup.core, "ConfigMap")]

        func admit(_ request: AdmissionRequest) async throws -> Unstructured {
            if request.object.name == "b" { throw StatusError(.tooManyRequests, "there are too many requests") }
            return request.object
        }
    }

    @Test("If the server fails, the result lists the applied objects and the failed one")
    func reportsPartialResultOnServerError() async throws {
        try await TestHub.run(plugins: [Overload()]) { hub in
            let input = ["a", "b", "c"].map { "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: \($0)}\n" }
                .joined(separator: "---\n")
            let run = try await hub.corbel("apply", "-f", "-", "-o", "json", input: input)
            #expect(run.code == 1 && run.progress.contains("error: there are too many requests"), "\(run)")
            #expect(try run.json["objects"]?.arrayValue?.map { $0["name"] } == ["a"], "\(run)")
            #expect(try run.json["failed"]?.arrayValue?.map { $0["name"] } == ["b"], "\(run)")
        }
    }

    @Test(
        "An invalid command line gives a hint and exit code 1",
        arguments: [
            ["apply"], ["apply", "-f", "a", "--plan", "b"], ["get"], ["frobnicate"], ["get", "ec", "-o", "xml"],
            ["apply", "-f", "a", "--timeout", "soon"], ["token", "create", "--max-uses", "0"],
            ["token", "create", "--label", "two words=x"], ["get", "ec", "a", "-A"], ["delete", "ec/a", "b"],
            ["rollout", "revert", "site", "--downtime"], ["cluster", "check", "site", "-A"],
            ["cluster", "check", "--pre", "-A"],
            ["profile", "set", "base", "1.1.0", "site", "-l", "a=b"], ["profile", "set", "base", "1.1.0", "-l", ""],
            ["profile", "set", "base", "1.1.0"],
        ])
    func rejectsInvalidArguments(words: [String]) async throws {
        let run = try await CommandLineRun(words, in: "/")
        #expect(run.code == 1 && run.progress.hasPrefix("error: ") && run.progress.contains("hint: "), "\(run)")
    }

    @Test("The deletion of a pack or a profile in use waits, and says for what")
    func deletionWaitsWhileInUse() async throws {
        try await TestHub.run(hasControllers: true) { hub in
            let all = Samples.profile() + "---\n" + Samples.cluster
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: all)
            for object in ["pack/cni-cilium-oss-1.18.4", "clusterprofile/base"] {
                try await until { try await hub.corbel("get", object, "-o", "json").results.contains("finalizers") }
                let run = try await hub.corbel("delete", object, "--timeout", "1s")
                #expect(run.code == 1 && run.progress.contains("waiting: a cluster still uses it"), "\(run)")
            }
        }
    }

    static let missing: [(words: [String], expected: String)] = [
        (["get", "ec", "nobody"], "\"nobody\" not found"), (["get", "nonsense"], "the server has no kind"),
        (["token", "revoke", "nobody"], "run `corbel get registrationtokens -A`"),
        (["delete", "ec", "nobody"], "\"nobody\" not found"), (["delete", "ec"], "the name is missing"),
        (["delete", "namespace", ""], "must not be empty"), (["get", "namespaces", ""], "must not be empty"),
        (["explain", "nobody"], "there is no update or cluster \"nobody\""),
        (["plan", "nobody"], "there is no cluster \"nobody\""),
        (["cluster", "check", "nobody"], "there is no cluster \"nobody\""),
        (["rollout", "pause", "nobody"], "there is no update or cluster"),
        (["cluster", "kubeconfig", "nobody"], "\"nobody\" not found"),
        (["apply", "-f", "nowhere.yaml"], "no such file"),
        (["get", "ec", "--kubeconfig", "nowhere"], "there is no kubeconfig at nowhere"),
        (["get", "ec", "--context", "nobody"], "no context \"nobody\""),
    ]

    @Test("The error names whatever does not exist")
    func errorsNameMissingObjects() async throws {
        try await TestHub.run { hub in
            for (words, expected) in Self.missing {
                let run = try await CommandLineRun(words, in: hub.directory)
                #expect(run.code == 1 && run.progress.contains(expected), "\(run)")
            }
        }
    }

    @Test("An unreachable server has its own message, and check reports it as a result")
    func reportsUnreachableServer() async throws {
        try await ScratchDirectory.with { directory in
            let text = ConnectionTests.text.replacing("certificate-authority-data: YWJj", with: "extension: none")
            try await LinuxFiles().writeDurably("\(directory)/admin.kubeconfig", Array(text.utf8), mode: 0o600)
            let run = try await CommandLineRun(["get", "ec"], in: directory)
            #expect(run.code == 1 && run.progress.contains("nothing is listening there"), "\(run)")
            let check = try await CommandLineRun(["cluster", "check", "-o", "json"], in: directory)
            #expect(check.code == 1)
            #expect(try check.json["passed"] == false, "\(check)")
        }
    }
}
