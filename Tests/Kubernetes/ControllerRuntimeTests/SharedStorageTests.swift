import CorbelAPI
import Testing

@testable import ControllerRuntime

@Suite("Shared layers")
struct SharedLayersTests {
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
        let layers = SharedLayers()
        let shared = revisions.map(layers.sharing)
        #expect(shared == revisions)
        let isShared = zip(places(in: shared[0]), places(in: shared[1])).map { $0 == $1 }
        #expect(isShared == [true, true, false])
    }
}
