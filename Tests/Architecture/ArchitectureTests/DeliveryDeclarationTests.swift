import CorbelAPI
import Testing

@Suite("How changes reach a site")
struct DeliveryDeclarationTests {
    @Test("Every spec field that can reach a host is declared as `.rolledOut` or `.immediate(because:)`")
    func everyFieldDeclaresDelivery() {
        #expect(undeclared(in: EdgeCluster.self) + undeclared(in: EdgeHost.self) == [])
        #expect(undeclared(in: ClusterProfile.self) + undeclared(in: Pack.self) == [])
        #expect(!undeclared(in: Machine.self).isEmpty, "the check can fail")
    }

    private func undeclared<Kind: TypedResource & JSONView>(in kind: Kind.Type) -> [String] {
        let definition = ResourceRegistry.hub.definitions.first { $0.groupKind == Kind.groupKind }
        let keys = definition?.schema.properties["spec"]?.properties.keys.sorted() ?? ["(no schema)"]
        return keys.filter { Kind.delivery(at: ["spec", $0]) == nil }.map { "\(Kind.groupKind.kind).spec.\($0)" }
    }
}
