import CorbelAPI
import Testing

@testable import Revisions

@Suite("The next revision of a cluster")
struct NextRevisionTests {
    private func next(
        _ version: String, epoch: Int = 1, after latest: ClusterRevision? = nil
    ) -> ClusterRevision {
        var cluster = EdgeCluster(namespace: "default", name: "berlin")
        cluster.epoch = epoch
        let resolved = ResolvedRevision(spec: ["clusterName": "berlin", "kubernetesVersion": .string(version)])
        return .next(for: resolved, of: cluster, after: latest)
    }

    @Test("The same content keeps its revision, new content gets the next number, and a new epoch restarts at one")
    func numbersRevisions() {
        let first = next("1.33.6")
        #expect([first.epoch, first.sequence] == [1, 1])
        #expect(next("1.33.6", after: first) == first)
        #expect(next("1.33.6", epoch: 2, after: first) == first)
        let second = next("1.34.1", after: first)
        #expect([second.epoch, second.sequence] == [1, 2])
        let third = next("1.33.6", epoch: 3, after: second)
        #expect([third.epoch, third.sequence] == [3, 1])
        #expect(third.digest == first.digest)
        let fourth = next("1.34.1", epoch: 1, after: third)
        #expect([fourth.epoch, fourth.sequence] == [3, 2], "an epoch never decreases")
    }

    @Test("A revision has no whole number with a fraction, which an API server would remove")
    func normalizesWholeNumbers() {
        let cluster = EdgeCluster(namespace: "default", name: "berlin")
        let resolved = ResolvedRevision(spec: ["clusterName": "berlin", "layers": [["valuesTree": ["a": [1.0, 0.5]]]]])
        let first = ClusterRevision.next(for: resolved, of: cluster, after: nil)
        #expect(first.spec["layers"] == [["valuesTree": ["a": [1, 0.5]]]])
        #expect(first.hasValidDigest)
        #expect(ClusterRevision.next(for: resolved, of: cluster, after: first) == first)
    }

    @Test("A revision with schema descriptions is equivalent to one without them")
    func ignoresSchemaDescriptions() {
        func definition(_ schema: JSONValue) -> Unstructured {
            Unstructured(json: [
                "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
                "metadata": ["name": "pools"], "spec": ["versions": [["name": "v1", "schema": schema]]],
            ])
        }
        func content(_ definition: Unstructured) -> JSONValue {
            var layer = RevisionLayer(profile: "infra", name: "pools", type: .addon)
            layer.manifests = [definition]
            return ["clusterName": "berlin", "layers": [layer.json]]
        }
        let properties: JSONValue = ["description": ["type": "string", "default": ["description": "kept"]]]
        let long = definition([
            "description": "A pool.",
            "properties": ["description": ["type": "string", "description": "x", "default": ["description": "kept"]]],
        ])
        #expect(long.withoutSchemaDescriptions == definition(["properties": properties]))
        let (old, new) = (content(long), ResolvedRevision(spec: content(long.withoutSchemaDescriptions)))
        let cluster = EdgeCluster(namespace: "default", name: "berlin")
        let first = ClusterRevision(
            resolved: ResolvedRevision(spec: old), namespace: "default", epoch: 1, sequence: 1)
        #expect(ClusterRevision.next(for: new, of: cluster, after: first) == first)
        let second = ClusterRevision(resolved: new, namespace: "default", epoch: 1, sequence: 2)
        #expect(RevisionDiff(from: first, to: second).changes == [])
    }
}
