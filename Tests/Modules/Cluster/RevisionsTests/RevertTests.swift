import CorbelAPI
import Revisions
import Testing

@Suite("Reverts of other inputs than profiles")
struct RevertTests {
    private static let changes: [@Sendable (inout RevisionFixture) -> Void] = [
        { $0["metallb"].values = ["a": 1] }, { $0["metallb"].images = ["b:1"] }, { $0["k8s"].values = ["a": 1] },
        { $0.layers.removeLast() }, { $0.layers.append(RevisionFixture.layer("new", .addon, "new", "1.0.0")) },
    ]

    @Test(
        "Any other reverted change stays out of the next update, or that update warns", arguments: changes.indices,
        [false, true])
    func keepsOutOrWarns(index: Int, hadEdit: Bool) throws {
        func stored(_ fixture: RevisionFixture) -> ClusterRevision {
            let resolved = ResolvedRevision(spec: fixture.revision.content, warnings: [])
            return ClusterRevision(resolved: resolved, namespace: "default", epoch: 1, sequence: 1)
        }
        let good = RevisionFixture()
        let inputs = good.with(Self.changes[index])
        let bad = inputs.with { if hadEdit { $0["csi"].values = ["edited": true] } }
        var cluster = EdgeCluster(namespace: "default", name: "berlin")
        cluster.revert = Revert {
            $0.from = stored(inputs).digest
            $0.to = stored(good).digest
            $0.update = hadEdit ? stored(bad).digest : nil
            $0.layers = hadEdit ? stored(inputs).layerNames(differingFrom: stored(good)) : nil
        }
        let next = ResolvedRevision(
            spec: inputs.with { $0["csi"].packVersion = "3.6.0" }.revision.content, warnings: [])
        let resolution = next.reverted(
            in: cluster, among: [stored(good), stored(bad)], running: stored(good), newestKubernetes: nil)
        guard case .resolved(let result) = resolution else { throw StatusError(.invalid, "\(resolution.problems)") }
        let differing = ClusterRevision(json: ["spec": result.spec]).layerNames(differingFrom: stored(good))
        #expect((differing == ["csi"]) == (index == 0))
        #expect(result.warnings.contains(.revertEnded) == (index != 0))
    }
}
