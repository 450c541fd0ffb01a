import APIMachinery
import CorbelAPI
import Revisions
import Testing

@testable import Simulator

@Suite("Rehearsals that similar sites share")
struct SharedRehearsalTests {
    /// A site of three hosts, whose update replaces the OS image and the pods of a Deployment.
    struct Site: Sendable, CustomTestStringConvertible {
        var testDescription = "the usual site"
        var name = "shop"
        var leader = 2
        /// The hosts of the pods of each workload, by their indices.
        var tills = [0, 1]
        var printers = [0]
        var printerHasVolume = false
        /// Whether printer and tills need the same port of their host.
        var sharesPort = false
        var cores = "16"
        var validationSeconds = 100
        var startSeconds = 2

        private var hosts: [String] { ["a", "b", "c"].map { "\(name)-\($0)" } }

        private func revision(_ sequence: Int) -> ClusterRevision {
            let image = "registry/os:\(sequence)"
            var os = RevisionLayer(profile: "shop", name: "os", type: .os)
            os.values = ["options": ["system.uri": .string(image)]]
            var till = RevisionLayer(profile: "shop", name: "till", type: .addon)
            var deployment = Deployment(namespace: "shop", name: "till")
            var container = container(of: "till")
            container["env"] = [
                ["name": "SITE", "value": .string(name)], ["name": "RELEASE", "value": .string("\(sequence)")],
            ]
            deployment.spec = [
                "replicas": 2, "selector": ["matchLabels": ["app": "till"]],
                "template": ["metadata": ["labels": ["app": "till"]], "spec": ["containers": [container]]],
            ]
            var settings = ConfigMap(namespace: "shop", name: "till")
            settings.data = ["site": "\(name) \(sequence)"]
            var password = Secret(namespace: "shop", name: "till")
            password.encodedData = ["password": SecretPlaceholder.text(for: "value-\(name)")]
            till.manifests = [Unstructured(deployment), Unstructured(settings), Unstructured(password)]
            till.secretKeys = ["value-\(name)"]
            till.releases = [.init { $0.input = name }]
            let digest = SimulatedProfiles.digest(ofSystem: "\(sequence).0.0")
            let resolved = ResolvedRevision(spec: [
                "clusterName": .string(name), "distribution": "kubeadm", "kubernetesVersion": "1.33.6",
                "os": ["pack": "os", "version": .string("\(sequence).0.0"), "image": .string("\(image)@\(digest)")],
                "layers": [os.json, RevisionLayer(profile: "shop", name: "k8s", type: .k8s).json, till.json],
            ])
            return ClusterRevision(resolved: resolved, namespace: "shops", epoch: 2, sequence: sequence)
        }

        private func container(of workload: String) -> JSONValue {
            [
                "name": .string(workload), "ports": sharesPort ? [["hostPort": 80]] : [],
                "resources": ["requests": ["cpu": "1"]],
            ]
        }

        private var workloads: SiteWorkloads {
            let nodes = hosts.map { host -> Node in
                var node = Node(name: host)
                node.json["status", "allocatable"] = ["cpu": .string(cores), "pods": "110"]
                return node
            }
            let pods = (tills.map { ("till", $0) } + printers.map { ("printer", $0) }).enumerated().map {
                number, entry in
                var pod = Pod(namespace: "shop", name: "\(entry.0)-\(number)")
                pod.labels = ["app": entry.0, "pod-template-hash": name]
                pod.spec = ["nodeName": .string(hosts[entry.1]), "containers": [container(of: entry.0)]]
                pod.setController(Deployment(namespace: "shop", name: entry.0))
                return pod
            }
            var site = SiteWorkloads(nodes: nodes, pods: pods, budgets: [])
            site.objects =
                site.nodes.map(\.json)
                + site.pods.map { pod in
                    var json = pod.json
                    json["startSeconds"] = JSONValue(startSeconds)
                    if printerHasVolume, pod.label("app") == "printer" { json["hasLocalVolume"] = true }
                    return json
                }
            return site
        }

        var change: ProposedChange {
            var cluster = EdgeCluster(namespace: "shops", name: name)
            cluster.json["spec", "pools"] = [["name": "masters", "role": "control-plane", "hosts": JSONValue(hosts)]]
            cluster.datastoreLeader = hosts[leader]
            let planned = PlannedHost.active(of: cluster, in: cluster.pools)
            let plan = UpdatePlan(from: revision(1), to: revision(2), hosts: planned, pools: ["masters"])
            var change = ProposedChange(cluster: cluster, from: revision(1), to: revision(2), plan: plan)
            change.site = workloads
            change.durations = StepDurations(json: [
                [
                    "step": "Validate", "atLeastSeconds": JSONValue(validationSeconds - 5),
                    "atMostSeconds": JSONValue(validationSeconds), "observations": 30,
                ]
            ])
            return change
        }

        var digest: String { ChangeShape(of: change.generalized).digest }
    }

    static let similar = [
        Site(testDescription: "other names and values", name: "rome"),
        Site(testDescription: "another leader", leader: 0),
        Site(testDescription: "pods on other hosts", tills: [1, 2], printers: [2]),
        Site(
            testDescription: "everything", name: "oslo", leader: 1, tills: [0, 2], printers: [1], cores: "8",
            validationSeconds: 85, startSeconds: 6),
    ]

    static let different = [
        Site(testDescription: "both tills on one host", tills: [1, 1]),
        Site(testDescription: "a volume on the first host", printerHasVolume: true),
        Site(testDescription: "a volume on the last host", printers: [2], printerHasVolume: true),
        Site(testDescription: "no host with a free port", printers: [2], sharesPort: true),
        Site(testDescription: "no room", printers: [2], cores: "1"),
        Site(testDescription: "replicas that start slowly", validationSeconds: 70, startSeconds: 120),
        Site(testDescription: "the same on slower hosts", validationSeconds: 125, startSeconds: 120),
        Site(testDescription: "slow hosts", validationSeconds: 250),
        Site(testDescription: "hosts that just keep to the timeout", validationSeconds: 550),
        Site(testDescription: "hosts that exceed it", validationSeconds: 2000),
    ]

    @Test("Sites share a rehearsal unless a difference may change its outcome")
    func sharesShapes() {
        for site in Self.similar { #expect(site.digest == Site().digest, "\(site.testDescription)") }
        #expect(Set((Self.different + [Site()]).map(\.digest)).count == Self.different.count + 1)
    }

    /// Returns all of a forecast but its times and messages.
    private func verdict(on change: ProposedChange) throws -> [String] {
        let rehearsal = try Rehearsal(of: change)
        let trials = rehearsal.scenarios.map { Forecast.Trial(scenario: $0, run: rehearsal.run($0)) }
        // One run decides a race between replicas and the rollout by chance. A real forecast has several.
        let runs = (1...Rehearsal.runs).map(rehearsal.run)
        let record = Forecast(of: change, runs: runs, trials: trials).record
        return ["\(record.isSafe == true) \(record.ending?.rawValue ?? "")"] + record.hosts.map(\.name)
            + record.workloads.map { "\($0.name) \($0.stayReady) \($0.isDown)" }
            + record.faultScenarios.map {
                "\($0.text ?? "") \($0.ending?.rawValue ?? "") \($0.isAPIAvailable) \($0.workloadsDown)"
            }
    }

    @Test("A shared rehearsal ends like the site's own", arguments: similar.suffix(2) + different)
    func keepsOutcome(site: Site) throws {
        let shape = ChangeShape(of: site.change.generalized)
        let shared = try verdict(on: shape.change).map(shape.names.resolving)
        let own = try verdict(on: site.change)
        #expect(shared == own)
    }
}
