import CorbelAPI
import Revisions
import Testing

@Suite("A cluster that is several minor versions behind")
struct UpgradeRouteTests {
    private static let tag = ["cluster", "config", "clusterConfiguration", "etcd", "local", "imageTag"]

    /// Returns a stack that runs one version of Kubernetes, and asks for another.
    private func stack(_ base: StackFixture = StackFixture(), from: String, to: String) -> StackFixture {
        base.with {
            $0.running = base.with { $0.infra = $0.infra.replacing("1.33.6", with: from) }.revision
            $0.infra = $0.infra.replacing("1.33.6", with: to)
        }
    }

    /// Takes all steps, and checks that each has announced those after it.
    private func walk(_ start: StackFixture) throws -> [ClusterRevision] {
        var stack = start
        var revisions: [ClusterRevision] = []
        for remaining in sequence(
            first: try #require(stack.resolved, "\(stack.problems)").steps,
            next: {
                $0.count > 1 ? Array($0.dropFirst()) : nil
            })
        {
            #expect(stack.resolved?.steps == remaining)
            revisions.append(try #require(stack.revision, "\(stack.problems)"))
            stack.running = revisions.last
        }
        #expect(stack.resolved?.steps == [])
        return revisions
    }

    @Test("It goes through the newest build of each minor version, and ends as a new cluster would be")
    func takesEachMinor() throws {
        let base = StackFixture().with {
            $0.changePacks = { packs in packs += ["1.33.6+10", "1.33.6+9", "1.33.7-rc.1"].map(packs[1].withVersion) }
        }
        let behind = stack(base, from: "1.32.9", to: "1.35.0")
        let revisions = try walk(behind)
        #expect(revisions.map { $0.layer(.k8s)?.packVersion } == ["1.33.6+10", "1.34.0", "1.35.0"])
        #expect(revisions.first?.kubernetesVersion == "1.33.6")
        #expect(revisions.last?.digest == behind.with { $0.running = nil }.revision?.digest)
    }

    @Test(
        "etcd gets its patch before its next series, unless it has it or the values choose its version",
        arguments: [("3.5.24", false, true), ("3.5.32", false, false), ("3.5.24", true, false)])
    func patchesEtcd(version: String, isPinned: Bool, hasStep: Bool) throws {
        let base = StackFixture().with {
            if isPinned {
                $0.kubernetesValues = "cluster: {config: {clusterConfiguration: {etcd: {local: {imageTag: 3.5.16-0}}}}}"
            }
            $0.changePacks = { packs in
                for index in packs.indices where packs[index].layer == .k8s {
                    packs[index].images = [
                        "registry.k8s.io/etcd:\(packs[index].version < "1.34" ? version : "3.6.5")-0"
                    ]
                }
            }
        }
        let behind = stack(base, from: "1.32.9", to: "1.34.0")
        let titles = ["Kubernetes 1.33.6"] + (hasStep ? ["etcd 3.5.32"] : []) + ["Kubernetes 1.34.0"]
        #expect(behind.resolved?.steps.map { $0.title } == titles)
        let tags = try walk(behind).map { $0.kubernetesValues[path: Self.tag] }
        if hasStep { #expect(tags == [nil, "3.5.32-0", nil]) }
    }

    @Test("A chart's limit is found before the first step")
    func refusesChartLimit() {
        let base = StackFixture.chart { $0.kubernetesVersion == "1.35.0" ? "Error: chart requires kubeVersion" : "" }
        let problems = stack(base, from: "1.32.9", to: "1.35.0").problems
        #expect(problems.count == 1 && problems.first?.contains("at the step to Kubernetes 1.35.0") == true)
    }

    @Test("A layer keeps its pack until Kubernetes is new enough for the next one")
    func holdsChart() throws {
        let base = StackFixture.chart {
            $0.archive.size == 2 && $0.kubernetesVersion < "1.34" ? "Error: chart requires kubeVersion" : ""
        }.with {
            $0.changePacks = { packs in
                var next = packs[packs.count - 1].withVersion("2.0.0")
                next.charts[0].archive.size = 2
                packs.append(next)
            }
        }
        let behind = stack(base, from: "1.32.9", to: "1.35.0").with {
            $0.addOn = $0.addOn.replacing("web, version: 1.0.0", with: "web, version: 2.0.0")
        }
        #expect(try walk(behind).map { $0.layers.last?.packVersion } == ["1.0.0", "2.0.0", "2.0.0"])
    }

    @Test("An API that a later step removes is found before the first")
    func refusesRemovedAPI() {
        let base = StackFixture().with {
            $0.manifest = "{apiVersion: flowcontrol.apiserver.k8s.io/v1beta3, kind: FlowSchema, metadata: {name: old}}"
            $0.changePacks = { packs in packs += ["1.30.1", "1.31.1"].map(packs[1].withVersion) }
        }
        let problem = stack(base, from: "1.30.1", to: "1.33.6").problems.first ?? ""
        #expect(problem.contains("at the step to Kubernetes 1.32.9") && problem.contains("FlowSchema"), "\(problem)")
    }

    @Test("After a change of the profile or of a step's pack, the steps are no longer those that were approved")
    func bindsInputs() {
        let behind = stack(from: "1.32.9", to: "1.35.0")
        let changes: [(inout StackFixture) -> Void] = [
            { $0.addOnValues = "replicas: 3" }, { $0.webPack = "image: web:2" },
            { $0.changePacks = { $0[2].summary = "replaced" } },
        ]
        for change in changes {
            let steps = behind.with(change).resolved?.steps
            #expect(steps?.count == 3 && steps?[1] != behind.resolved?.steps[1])
        }
    }
}
