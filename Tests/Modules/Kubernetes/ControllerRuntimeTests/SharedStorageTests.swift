import CorbelAPI
import Testing

@testable import ControllerRuntime

@Suite("Shared storage")
struct SharedStorageTests {
    /// Returns a revision with one layer, whose second manifest names the cluster.
    private func revision(of cluster: String) throws -> Unstructured {
        // Parsed, so that it shares nothing with another one.
        let text = """
            {"kind": "ClusterRevision", "metadata": {"name": "\(cluster)-1"}, "spec": {"layers": [
                {"layer": "cni", "valuesTree": {"list": ["a"]},
                 "manifests": [{"list": ["b"]}, {"list": ["\(cluster)"]}]}
            ]}}
            """
        return Unstructured(json: try JSONValue(parsing: text))
    }

    /// Returns where the lists in a revision's layer are in memory.
    private func places(in revision: Unstructured) -> [UnsafePointer<JSONValue>?] {
        let layer = revision.spec["layers"]?.arrayValue?.first
        let parts = [layer?["valuesTree"]] + (layer?["manifests"]?.arrayValue ?? [])
        return parts.map { part in part?["list"]?.arrayValue?.withUnsafeBufferPointer(\.baseAddress) }
    }

    @Test("Parts of layers that are equal in two revisions are in memory once, and the revisions keep their content")
    func sharesEqualParts() throws {
        let revisions = [try revision(of: "shop"), try revision(of: "till")]
        let layers = SharedStorage()
        let shared = revisions.map(layers.sharing)
        #expect(shared == revisions)
        let isShared = zip(places(in: shared[0]), places(in: shared[1])).map { $0 == $1 }
        #expect(isShared == [true, true, false])
    }

    @Test("Objects of a kind share their equal fields, and each keeps those that differ")
    func sharesWithPreviousObject() throws {
        let objects = try [
            #"{"kind": "EdgeHost", "spec": {"disks": ["a"]}, "status": {"list": [1, {"a": 1.0}], "old": true}}"#,
            #"{"kind": "EdgeCluster", "spec": {"disks": []}}"#,
            #"{"kind": "EdgeHost", "spec": {"disks": ["a"], "arch": "arm64"}, "status": {"list": [1, {"a": 1}]}}"#,
            #"{"kind": "EdgeHost", "spec": {"disks": ["a"]}, "status": {"list": [1]}}"#,
            #"{"kind": "EdgeHost", "spec": {"disks": ["a"]}, "status": {"other": [1]}}"#,
        ].map { Unstructured(json: try JSONValue(parsing: $0)) }
        let shared = objects.map(SharedStorage().sharing)
        #expect(shared.map(\.json) == objects.map(\.json))
        let places = shared.map { $0.spec["disks"]?.arrayValue?.withUnsafeBufferPointer(\.baseAddress) }
        #expect(places.map { $0 == places[0] } == [true, false, true, true, true])
    }
}
