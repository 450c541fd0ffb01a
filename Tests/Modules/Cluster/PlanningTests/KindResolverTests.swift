import CorbelAPI
import Reports
import Testing

@testable import Planning

@Suite("Kind resolution")
struct KindResolverTests {
    let resolver = KindResolver(.site)

    @Test(
        "Plurals, singulars, short names, kinds and groups are resolved",
        arguments: [
            ("edgeclusters", "EdgeCluster"), ("edgecluster", "EdgeCluster"), ("ec", "EdgeCluster"),
            ("EdgeCluster", "EdgeCluster"), ("edgeclusters.corbel.dev", "EdgeCluster"),
            ("clusters.v1beta2.cluster.x-k8s.io", "Cluster"), ("namespaces", "Namespace"),
            ("deployments.apps", "Deployment"),
        ])
    func resolvesResourceNames(word: String, kind: String) throws {
        #expect(try resolver.resolve(word).kind == kind)
    }

    @Test(
        "The error for an unknown word suggests a similar one",
        arguments: [
            ("edgeclustr", "did you mean edgeclusters?"), ("xyz", "the server has "),
            ("nodes.apps", "did you mean nodes?"), ("edgehots", "did you mean edgehosts?"),
            ("evnts", "did you mean events?"),
        ])
    func suggestsSimilarKind(word: String, hint: String) {
        let failure = #expect(throws: UserFacingError.self) { try resolver.resolve(word) }
        #expect(failure?.message == "the server has no kind \"\(word)\"")
        #expect(failure?.hint.contains(hint) == true, "\(failure?.hint ?? "")")
    }

    @Test("The error for a server without Corbel's kinds suggests another server")
    func suggestsAnotherServer() {
        let foreign = KindResolver(ResourceRegistry([Namespace.definition]))
        let failure = #expect(throws: UserFacingError.self) { try foreign.resolve("edgeclusters") }
        #expect(failure?.hint.contains("choose another server with --kubeconfig") == true, "\(failure?.hint ?? "")")
    }

    @Test("A wrong version is distinguished from a wrong kind")
    func distinguishesVersionFromKind() {
        let old = Unstructured(json: ["apiVersion": "corbel.dev/v1", "kind": "EdgeCluster"])
        #expect(
            throws: UserFacingError(
                "the server does not serve EdgeCluster as corbel.dev/v1", hint: "write apiVersion: corbel.dev/v1alpha1")
        ) {
            try resolver.resolve(old)
        }
        let foreign = Unstructured(json: ["apiVersion": "v1", "kind": "EdgeCluster"])
        #expect(
            throws: UserFacingError(
                "the server has no kind EdgeCluster in v1",
                hint: "did you mean kind EdgeCluster of corbel.dev/v1alpha1?")
        ) { try resolver.resolve(foreign) }
    }
}
