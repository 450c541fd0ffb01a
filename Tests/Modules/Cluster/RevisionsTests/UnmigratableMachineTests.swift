import CorbelAPI
import Revisions
import Testing

@Suite("Virtual machines in a plan")
struct UnmigratableMachineTests {
    private func findings(
        own: String?, ofCluster: String?, isMigratable: Bool, kubernetes: String = "1.33.7", leaving: [String] = []
    ) -> [Finding] {
        let condition: JSONValue = ["type": "LiveMigratable", "status": isMigratable ? "True" : "False"]
        var instance = Unstructured(json: ["status": ["phase": "Running", "nodeName": "b", "conditions": [condition]]])
        instance.json["spec", "evictionStrategy"] = own.map { .string($0) }
        var configuration = Unstructured(json: [:])
        configuration.json["spec", "configuration", "evictionStrategy"] = ofCluster.map { .string($0) }
        var workloads = SiteWorkloads()
        workloads.unmigratableMachines = [UnmigratableMachine(instance, configuration: configuration)].compactMap { $0 }
        let fixture = RevisionFixture()
        let plan = UpdatePlan(
            from: fixture.revision, to: fixture.with { $0["k8s"].packVersion = kubernetes }.revision,
            hosts: ["a", "b", "c"].map { PlannedHost(name: $0, pool: "all", role: .controlPlane) }, pools: ["all"])
        return workloads.findings(for: plan, leaving: leaving).filter { $0.reason == .virtualMachineNotMigrated }
    }

    @Test(
        "The finding follows from the eviction strategy, and from whether the machine can migrate",
        arguments: [
            ("LiveMigrate", nil, true, nil), ("LiveMigrate", nil, false, .blocks), (nil, "LiveMigrate", false, .blocks),
            (nil, "LiveMigrateIfPossible", true, nil), (nil, "LiveMigrateIfPossible", false, .risks),
            ("None", "LiveMigrate", true, .risks), (nil, nil, true, .risks), ("External", nil, false, nil),
        ] as [(String?, String?, Bool, Finding.Severity?)])
    func findsMachine(own: String?, ofCluster: String?, isMigratable: Bool, expected: Finding.Severity?) {
        #expect(findings(own: own, ofCluster: ofCluster, isMigratable: isMigratable).first?.severity == expected)
    }

    @Test("The removal of the machine's host has the finding too", arguments: [("b", 1), ("c", 0)])
    func findsMachineOnLeavingHost(host: String, count: Int) {
        let found = findings(own: nil, ofCluster: nil, isMigratable: false, kubernetes: "1.33.6", leaving: [host])
        #expect(found.count == count)
    }

    @Test("An update that drains no host has no finding")
    func ignoresUpdateWithoutDrain() {
        #expect(findings(own: "LiveMigrate", ofCluster: nil, isMigratable: false, kubernetes: "1.33.6").isEmpty)
    }
}
