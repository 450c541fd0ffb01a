import CorbelAPI
import Testing

@Suite("Host states and tasks")
struct HostTaskTests {
    private static let state = HostState(
        revision: "r1", osVersion: "1.2.3", osImage: "registry/os:1.2.3", osDigest: "sha256:0",
        kubernetesVersion: "1.33.6")

    @Test("A host state survives a round trip")
    func hostStateRoundTrips() {
        #expect(HostState(json: Self.state.json) == Self.state)
        #expect(HostState(json: [:]).revision == "")
        for json: JSONValue in [.null, "text", []] { #expect(HostState.decodeField(json) == nil) }
    }

    @Test("A task of any type survives a round trip", arguments: HostTask.TaskType.allCases)
    func taskRoundTrips(type: HostTask.TaskType) {
        let full = HostTask(
            id: "t1", type: type, target: Self.state, gate: .prepare, epoch: 3, leaseTransitions: 4,
            validateTimeout: .seconds(60), validateLimit: .seconds(120), parameters: TaskParameters { $0.member = "m1" }
        )
        let bare = HostTask(id: "t1", type: type, epoch: 0, leaseTransitions: 0)
        #expect(HostTask(json: full.json) == full)
        #expect(HostTask(json: bare.json) == bare)
        #expect(bare.json["target"] == nil && bare.json["parameters"] == nil)
    }

    @Test("A task of an unknown type is nil, and one without a known gate only prepares")
    func unreadableTask() {
        #expect(HostTask(json: ["id": "t1", "type": "Explode"]) == nil)
        #expect(HostTask(json: ["type": "Reboot"]) == nil)
        #expect(HostTask(json: ["id": "t1", "type": "Reboot"])?.gate == .prepare)
        #expect(HostTask(json: ["id": "t1", "type": "Reboot", "gate": "Soon"])?.gate == .prepare)
        #expect(HostTask(json: ["id": "t1", "type": "Reboot"])?.validateTimeout == .seconds(600))
        #expect(HostTask(json: ["id": "t1", "type": "Reboot"])?.validateLimit == .seconds(3600))
    }

    @Test("A task status in any phase survives a round trip", arguments: HostTaskStatus.Phase.allCases)
    func taskStatusRoundTrips(phase: HostTaskStatus.Phase) {
        let full = HostTaskStatus(
            id: "t1", phase: phase, cause: .cluster, reason: .unavailable, message: "a sentence",
            since: Timestamp(seconds: 1_000), progress: 40, result: SnapshotResult { $0.revision = 7 })
        let bare = HostTaskStatus(id: "t1", phase: phase)
        #expect(HostTaskStatus(json: full.json) == full)
        #expect(HostTaskStatus(json: bare.json) == bare)
        #expect(bare.json == ["id": "t1", "phase": .string(phase.rawValue)])
        #expect(HostTaskStatus(json: ["id": "t1", "phase": "Odd"]) == nil)
    }

    @Test("The last four phases are final")
    func finalPhases() {
        #expect(HostTaskStatus.Phase.allCases.filter(\.isFinal) == [.done, .reverted, .failed, .refused])
    }

    @Test("A HostMachine stores states, a task and its status")
    func machineStoresStatesAndTask() {
        var machine = HostMachine(namespace: "edge", name: "m")
        let task = HostTask(id: "t1", type: .repave, target: Self.state, epoch: 1, leaseTransitions: 2)
        let status = HostTaskStatus(id: "t1", phase: .writing, progress: 5)
        machine.desired = Self.state
        machine.running = Self.state
        machine.task = task
        machine.taskStatus = status
        #expect(machine.desired == Self.state && machine.running == Self.state)
        #expect(machine.task == task && machine.taskStatus == status)
        (machine.desired, machine.running, machine.task, machine.taskStatus) = (nil, nil, nil, nil)
        #expect(machine.spec == [:] && machine.status == [:])
    }

    @Test("Encoded tasks have only fields that the schema describes")
    func encodedTasksMatchSchema() {
        let status = HostTaskStatus(
            id: "t1", phase: .failed, cause: .host, reason: .noSpace, message: "m", since: Timestamp(seconds: 0),
            progress: 1,
            result: SnapshotResult())
        let task = HostTask(
            id: "t1", type: .reset, target: Self.state, epoch: 1, leaseTransitions: 2,
            parameters: TaskParameters { $0.member = "m" })
        for (json, path) in [(task.json, ["spec", "task"]), (status.json, ["status", "task"])] {
            for key in json.objectValue?.keys ?? [] {
                #expect(SchemaPlace(path + [key], in: HostMachine.definition).isThere, "\(key)")
            }
        }
    }
}
