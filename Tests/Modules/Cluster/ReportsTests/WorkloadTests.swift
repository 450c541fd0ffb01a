import CorbelAPI
import Reports
import Testing

@Suite("Trees and states of a site's workloads")
struct WorkloadTests {
    private func object(_ kind: String, _ name: String, of owner: String? = nil, replicas: Int = 1) -> Unstructured {
        var json: JSONValue = ["kind": .string(kind), "metadata": ["name": .string(name), "uid": .string(name)]]
        json["metadata", "ownerReferences"] = owner.map { [["uid": .string($0)]] }
        json["spec", "replicas"] = JSONValue(replicas)
        return Unstructured(json: json)
    }

    @Test("Each object is below its owner, and a former ReplicaSet is left out")
    func nestsByOwner() {
        let tree = WorkloadTree([
            object("Deployment", "web"), object("ReplicaSet", "old", of: "web", replicas: 0),
            object("ReplicaSet", "new", of: "web"), object("Pod", "static", of: "node"),
            object("Pod", "pod", of: "new"),
        ])
        #expect(
            tree.rows(from: tree.roots).map { "\($0.depth) \($0.object.name)" } == [
                "0 web", "1 new", "2 pod", "0 static",
            ])
    }

    @Test("Owners in a circle end")
    func survivesCycles() {
        let objects = [object("Job", "a", of: "b"), object("Job", "b", of: "a")]
        #expect(WorkloadTree(objects).rows(from: objects).count == 2)
    }

    @Test("A pod has the state of its worst container, with the exit code of the last run")
    func explainsPods() {
        var pod = object("Pod", "till")
        pod.status["containerStatuses"] = [
            ["ready": true, "state": ["running": [:]]],
            [
                "state": ["waiting": ["reason": "CrashLoopBackOff", "message": "back-off 5m0s"]],
                "lastState": ["terminated": ["exitCode": 137, "reason": "OOMKilled"]],
            ],
        ]
        let state = WorkloadState(of: pod)
        #expect((state.level, state.label) == (.failing, "CrashLoopBackOff"))
        #expect(state.detail == "Its last run exited with code 137 (OOMKilled).")
    }

    @Test("A virtual machine that KubeVirt cannot start is failing, and says why")
    func explainsMachines() {
        var machine = object("VirtualMachine", "erp")
        machine.status["printableStatus"] = "Stopped"
        #expect(WorkloadState(of: machine).level == .idle)
        machine.status["conditions"] = [
            ["type": "Failure", "status": "True", "message": "no DataVolume"],
            ["type": "Ready", "status": "False", "message": "no instance"],
        ]
        let state = WorkloadState(of: machine)
        #expect((state.level, state.label, state.detail) == (.failing, "Stopped", "no DataVolume"))
    }
}
