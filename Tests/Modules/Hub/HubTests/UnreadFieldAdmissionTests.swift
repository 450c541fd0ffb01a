import CorbelAPI
import Testing

@testable import APIServer
@testable import Hub

@Suite("Fields without effect")
struct UnreadFieldAdmissionTests {
    private func request(_ kind: String, _ spec: JSONValue, over old: JSONValue? = nil) throws -> AdmissionRequest {
        let definition = try #require(ResourceRegistry.hub.definitions.first { $0.kind == kind })
        func object(_ spec: JSONValue) -> Unstructured {
            Unstructured(json: [
                "apiVersion": .string(definition.groupVersion.description), "kind": .string(kind), "spec": spec,
                "status": ["phase": "Running"],
            ])
        }
        return AdmissionRequest(
            object: object(spec), old: old.map(object), subresource: "", user: UserInfo(name: "ada", groups: []),
            now: Timestamp(seconds: 0), definition: definition)
    }

    @Test(
        "Setting one causes a warning, and leaving it unchanged does not",
        arguments: [
            ("Machine", ["minReadySeconds": 5], "spec.minReadySeconds"),
            ("MachineSet", ["deletion": ["order": "Oldest"]], "spec.deletion.order"),
            ("MachineDeployment", ["template": ["spec": ["failureDomain": "a"]]], "spec.template.spec.failureDomain"),
            ("ClusterProfile", ["variables": [["name": "a", "hidden": true]]], "spec.variables[0].hidden"),
            ("Cluster", ["infrastructureRef": ["kind": "OtherCluster"]], "spec.infrastructureRef.kind"),
        ] as [(String, JSONValue, String)])
    func warns(kind: String, spec: JSONValue, field: String) throws {
        let warnings = UnreadFieldAdmission().warnings(try request(kind, spec, over: [:]))
        #expect(warnings.count == 1 && warnings.first?.hasPrefix("\(field): ") == true, "\(warnings)")
        let unchanged = UnreadFieldAdmission().warnings(try request(kind, spec, over: spec))
        #expect(unchanged.isEmpty)
    }
}
