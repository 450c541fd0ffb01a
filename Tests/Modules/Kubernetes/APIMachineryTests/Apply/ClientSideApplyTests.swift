import APIMachinery
import CorbelAPI
import Testing

@Suite("kubectl's move from client-side to server-side apply")
struct ClientSideApplyTests {
    private static let annotation = "kubectl.kubernetes.io/last-applied-configuration"

    /// Returns a history with one client-side `kubectl apply` that sets a color and a size.
    private func history() throws -> ApplyHistory {
        let last = Widget.object(["spec": ["color": "red", "size": 1]]).json.encodedText
        let parts: JSONValue = [
            "metadata": ["annotations": [Self.annotation: .string(last)]], "spec": ["color": "red", "size": 1],
        ]
        return try ApplyHistory([.update("kubectl-client-side-apply", parts)])
    }

    @Test("kubectl takes over the fields that it has set, and the annotation is updated")
    func migratesClientSideFields() throws {
        var history = try history()
        try history.run(.apply("kubectl", ["spec": ["color": "blue"]]))
        #expect(history.conflict == nil)
        #expect(history.object?.spec == ["color": "blue", "size": 1])
        let last = try JSONValue(parsing: history.object?.annotation(Self.annotation) ?? "")
        #expect(last["spec"] == ["color": "blue"] && last["metadata", "name"] == "w")
    }

    @Test("kubectl does not take over fields changed since, and other managers take over none")
    func changedFieldsConflict() throws {
        var changed = try history()
        try changed.run(.patch("other", ["spec": ["color": "green"]]))
        try changed.run(.apply("kubectl", ["spec": ["color": "blue", "size": 2]]))
        #expect(changed.conflict?.causes.map(\.field) == [".spec.color"])
        var other = try history()
        try other.run(.apply("other", ["spec": ["color": "blue"]]))
        #expect(other.conflict != nil)
    }
}
