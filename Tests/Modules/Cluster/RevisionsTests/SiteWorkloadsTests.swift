import CorbelAPI
import Testing

@testable import Revisions

/// The nodes `a` and `b` have two cores each. All pods run on `a`, which is drained.
@Suite("The workloads of a site")
struct SiteWorkloadsTests {
    struct Case: Sendable, CustomTestStringConvertible {
        var testDescription: String
        var cores: [String]
        var owner: [String]? = ["apps/v1", "ReplicaSet"]
        var minAvailable: Int?
        var hasLocalVolume = false
        var isLeaving = false
        var successor: String?
        var findings: [String]
    }

    private static let machine = ["kubevirt.io/v1", "VirtualMachineInstance"]
    private static let cases = [
        Case(testDescription: "room", cores: ["1", "1"], minAvailable: 1, findings: []),
        Case(testDescription: "no room", cores: ["1", "1100m"], findings: ["Risks PodDoesNotFit"]),
        Case(testDescription: "room on a successor", cores: ["2", "2"], isLeaving: true, successor: "c", findings: []),
        Case(testDescription: "strict budget", cores: ["1", "1"], minAvailable: 2, findings: ["Blocks DrainBlocked"]),
        Case(
            testDescription: "a budget that the lack of room exhausts", cores: ["3", "3"], minAvailable: 1,
            findings: ["Risks PodDoesNotFit", "Blocks DrainBlocked"]),
        Case(testDescription: "no controller", cores: ["1"], owner: nil, findings: ["Risks PodNotReplaced"]),
        Case(
            testDescription: "DaemonSet", cores: ["3"], owner: ["apps/v1", "DaemonSet"], minAvailable: 1, findings: []),
        Case(
            testDescription: "operator", cores: ["3"], owner: ["example.com/v1", "Database"], minAvailable: 1,
            findings: ["Warns DrainBlocked"]),
        Case(testDescription: "virtual machine", cores: ["1"], owner: machine, minAvailable: 1, findings: []),
        Case(
            testDescription: "virtual machine without room", cores: ["3"], owner: machine,
            findings: ["Risks VirtualMachineNotMigrated"]),
        Case(testDescription: "local volume", cores: ["1"], hasLocalVolume: true, findings: []),
        Case(
            testDescription: "local volume of a host that leaves", cores: ["1"], hasLocalVolume: true, isLeaving: true,
            findings: ["Risks PodDoesNotFit"]),
    ]

    private func site(_ sample: Case, hosts: [String] = ["a", "b"], suffix: String = "x") -> SiteWorkloads {
        let nodes = hosts.map { name -> Node in
            var node = Node(name: name)
            node.labels = ["kubernetes.io/hostname": name]
            node.json["status", "allocatable"] = ["cpu": "2", "pods": "110"]
            return node
        }
        let pods = sample.cores.enumerated().map { number, cores -> Pod in
            var pod = Pod(namespace: "shop", name: "till-1f-\(suffix)\(number)")
            pod.labels = ["app": "till", "pod-template-hash": "1f"]
            pod.spec = ["containers": [["resources": ["requests": ["cpu": .string(cores)]]]]]
            pod.spec["volumes"] = [["persistentVolumeClaim": ["claimName": "data"]]]
            pod.nodeName = hosts[0]
            pod.status = ["phase": "Running", "conditions": [["type": "Ready", "status": "True"]]]
            guard let owner = sample.owner else { return pod }
            if owner == Self.machine { pod.labels["kubevirt.io"] = "virt-launcher" }
            var controller = Unstructured(json: ["apiVersion": .string(owner[0]), "kind": .string(owner[1])])
            (controller.name, controller.uid) = ("till-1f", suffix)
            pod.setController(controller)
            return pod
        }
        var budget = PodDisruptionBudget(namespace: "shop", name: "till")
        budget.spec = ["selector": ["matchLabels": ["app": "till"]]]
        budget.status = ["desiredHealthy": JSONValue(sample.minAvailable ?? 0)]
        let term: JSONValue = ["key": "kubernetes.io/hostname", "operator": "In", "values": ["a"]]
        var volume = Unstructured(json: ["spec": ["claimRef": ["namespace": "shop", "name": "data"]]])
        volume.spec["nodeAffinity"] = ["required": ["nodeSelectorTerms": [["matchExpressions": [term]]]]]
        return SiteWorkloads(
            nodes: nodes, pods: pods, budgets: sample.minAvailable == nil ? [] : [budget],
            volumes: sample.hasLocalVolume ? [volume] : [])
    }

    @Test("A drain finds the pods that have nowhere to go, and the budgets that stop it", arguments: cases)
    func findsProblems(_ sample: Case) {
        var check = DrainCheck(of: site(sample))
        if let successor = sample.successor { check.add(successor, like: "a") }
        check.drain("a", isLeaving: sample.isLeaving)
        #expect(check.findings.map { "\($0.severity.rawValue) \($0.reason?.rawValue ?? "")" } == sample.findings)
        #expect(check.findings.allSatisfy { $0.host == "a" && $0.message.contains("shop/till") })
    }

    @Test("The plan of a restart says what moves, what stops, and what blocks it")
    func plansRestart() {
        var cluster = EdgeCluster(name: "shop")
        cluster.memberDetails = ["a", "b"].map { MemberStatus(json: ["name": .string($0), "datastore": "Voter"]) }
        var neighbour = EdgeHost(name: "b")
        neighbour.updateHold = UpdateHold(json: ["until": "2030-01-01T00:00:00Z"])
        let plan = DisruptionPlan(
            of: "a", in: cluster, members: [neighbour], site: site(Self.cases[1]), now: Timestamp(seconds: 0))
        #expect(plan.moving.count == 1 && plan.stopping.count == 1 && plan.blockers.count == 2, "\(plan.lines)")
    }

    @Test("The drain of the only replica of CoreDNS has a warning", arguments: [["1"], ["1", "1"]])
    func warnsOfDNS(cores: [String]) {
        let template = site(Case(testDescription: "", cores: cores, findings: []))
        let pods = template.pods.map { original in
            var pod = original
            (pod.namespace, pod.labels["k8s-app"]) = ("kube-system", "kube-dns")
            return pod
        }
        var check = DrainCheck(of: SiteWorkloads(nodes: template.nodes, pods: pods, budgets: [], volumes: []))
        check.drain("a", isLeaving: false)
        #expect(check.findings.map { $0.reason } == (cores.count == 1 ? [.dnsInterrupted] : []))
    }

    @Test("Sites that differ only in the names of hosts and pods are rehearsed alike")
    func dropsNames() {
        let reports = [("a", "b", "x"), ("c", "d", "y")].map { first, second, suffix in
            let aliases = [first: "one", second: "two"]
            let report = site(Self.cases[0], hosts: [first, second], suffix: suffix)
            return report.rehearsed.renamed({ aliases[$0] }, for: [])
        }
        #expect(reports[0] == reports[1] && reports[0].pods.map(\.name) == ["till", "till"])
        #expect(reports[0].rehearsed == reports[0])
    }

    @Test("A local volume that no pod uses keeps its host from being spared, and is named when that leaves")
    func localVolume() {
        let term: JSONValue = ["matchExpressions": [["key": "host", "operator": "In", "values": ["a"]]]]
        let spec: JSONValue = [
            "claimRef": ["namespace": "shop", "name": "data"],
            "nodeAffinity": ["required": ["nodeSelectorTerms": [term]]],
        ]
        let nodes = ["a", "b"].map { name in
            var node = Node(name: name)
            node.labels = ["host": name]
            return node
        }
        let site = SiteWorkloads(nodes: nodes, pods: [], budgets: [], volumes: [Unstructured(json: ["spec": spec])])
        #expect(!site.canSpare("a") && site.canSpare("b"))
        let revision = RevisionFixture().revision
        let plan = UpdatePlan(from: revision, to: revision, hosts: [], pools: [])
        #expect(site.findings(for: plan, leaving: ["a"]).map { $0.reason } == [.localVolumeLost])
        #expect(site.findings(for: plan, leaving: ["b"]) == [])
    }
}
