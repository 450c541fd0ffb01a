import CorbelAPI
import Testing

@Suite("How changes reach a site")
struct DeliveryDeclarationTests {
    @Test("Every leaf field that can reach a host is declared as `.rolledOut` or `.immediate(because:)`")
    func everyFieldDeclaresDelivery() {
        #expect(undeclared(in: EdgeCluster.self) + undeclared(in: EdgeHost.self) == [])
        #expect(undeclared(in: ClusterProfile.self) + undeclared(in: Pack.self) == [])
        #expect(!undeclared(in: Machine.self).isEmpty, "the check can fail")
        #expect(EdgeCluster.delivery(at: ["spec", "pools", "kubelet"]) == nil, "a new member inherits nothing")
    }

    private func undeclared<Kind: TypedResource & JSONView>(in kind: Kind.Type) -> [String] {
        let definition = ResourceRegistry.hub.definitions.first { $0.groupKind == Kind.groupKind }
        let paths = definition?.schema.properties["spec"].map { leaves(of: $0, at: ["spec"]) } ?? [["(no schema)"]]
        return paths.filter { Kind.delivery(at: $0) == nil }.map { ([Kind.groupKind.kind] + $0).joined(separator: ".") }
    }

    private func leaves(of schema: Schema, at path: [String]) -> [[String]] {
        if let element = schema.items?.schema { return leaves(of: element, at: path) }
        return schema.properties.isEmpty ? [path] : schema.properties.flatMap { leaves(of: $1, at: path + [$0]) }
    }
}
