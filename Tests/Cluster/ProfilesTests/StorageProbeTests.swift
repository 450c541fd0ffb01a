import CorbelAPI
import Profiles
import Revisions
import Testing

@Suite("Probes and snapshot policies of layers")
struct StorageProbeTests {
    private static func crd(_ name: String) -> String {
        "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: \(name)}}"
    }

    @Test(
        "A layer that installs a storage system gets its probe, unless it sets its own",
        arguments: [
            (crd("volumes.longhorn.io"), "", ["longhorn-volumes"]),
            (crd("cephclusters.ceph.rook.io"), "", ["ceph-health"]),
            (
                "{apiVersion: core.libopenstorage.org/v1, kind: StorageCluster, metadata: {name: a}}", "",
                ["portworx-nodes"]
            ),
            (crd("volumes.example.com"), "", []), (crd("volumes.longhorn.io"), "\n    readyToProceed: []", []),
        ] as [(String, String, [String])])
    func addsDefaultProbe(manifest: String, setting: String, expected: [String]) throws {
        let fixture = StackFixture().with {
            $0.manifest = manifest
            $0.addOn += setting
        }
        let revision = try #require(fixture.revision, "\(fixture.problems)")
        #expect(revision.layers.flatMap(\.readyToProceed).map(\.name) == expected)
    }

    @Test(
        "Settings without effect are refused",
        arguments: [
            ("readyToProceed: [{name: p, object: {apiVersion: v1, kind: Pod}}]", "must have object.name"),
            ("readyToProceed: [{name: p, object: {apiVersion: v1, kind: Pod, name: x}, notIn: [a]}]", "a path"),
            ("readyToProceed: [{name: p, object: {apiVersion: v1, kind: Pod, name: x, selector: a}}]", "with a name"),
            ("volumeSnapshots: [{name: s, namespace: shop, selector: 'a in'}]", "must be a label selector"),
            ("volumeSnapshots: [{name: s, namespace: shop, interval: 5s}]", "must be at least 1m"),
            ("volumeSnapshots: [{name: s, namespace: shop, beforeUpdate: false}]", "would take no snapshots"),
        ])
    func refuses(setting: String, message: String) {
        let problems = StackFixture().with { $0.addOn += "\n    \(setting)" }.problems
        #expect(problems.count == 1 && problems.allSatisfy { $0.contains(message) }, "\(problems)")
    }
}
