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
        "A probe that does not fit its CustomResourceDefinition gets a warning",
        arguments: [
            ("a.io/v1", "Disk", "status.state", 0), ("a.io/v1", "Disk", "status.stat", 1),
            ("a.io/v1", "Disks", "status.state", 1), ("a.io/v2", "Disk", "status.state", 1),
            ("b.io/v1", "Disk", "status.stat", 0),
        ])
    func warnsAboutMismatch(apiVersion: String, kind: String, path: String, warnings: Int) throws {
        let fixture = StackFixture().with {
            $0.manifest = """
                {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: disks.a.io}, \
                spec: {group: a.io, names: {kind: Disk}, versions: [{name: v1, schema: {openAPIV3Schema: \
                {properties: {status: {properties: {state: {type: string} } } } } } }]} }
                """
            let object = "{apiVersion: \(apiVersion), kind: \(kind)}"
            $0.addOn += "\n    readyToProceed: [{name: p, object: \(object), path: \(path), notIn: [bad]}]"
        }
        let resolved = try #require(fixture.resolved, "\(fixture.problems)")
        #expect(resolved.warnings.filter { $0.reason == .probeMismatch }.count == warnings)
    }

    @Test(
        "Only a suspended CronJob is a hook for the removal of hosts",
        arguments: [
            ("CronJob", "pre-host-removal", true, nil), ("CronJob", "post-host-removal", true, nil),
            ("CronJob", "pre-removal", true, "must be pre-host-removal or"),
            ("CronJob", "pre-host-removal", false, "suspend: true"), ("Job", "pre-host-removal", true, "a CronJob"),
        ] as [(String, String, Bool, String?)])
    func collectsRemovalHooks(kind: String, event: String, isSuspended: Bool, problem: String?) {
        let fixture = StackFixture().with {
            $0.manifest = """
                {apiVersion: batch/v1, kind: \(kind), spec: {suspend: \(isSuspended)}, \
                metadata: {name: evict, namespace: ceph, annotations: {corbel.dev/hook: \(event)} } }
                """
        }
        let hooks = fixture.revision?.layers.flatMap(\.hostRemovalHooks) ?? []
        #expect(hooks.map { "\($0.event.rawValue) \($0.namespace)" } == (problem == nil ? ["\(event) ceph"] : []))
        if let problem { #expect("\(fixture.problems)".contains(problem)) }
    }

    @Test(
        "Settings without effect are refused",
        arguments: [
            ("readyToProceed: [{name: p, object: {apiVersion: v1, kind: Pod}}]", "must have object.name"),
            ("readyToProceed: [{name: p, object: {apiVersion: v1, kind: Pod, name: x}, notIn: [a]}]", "a path"),
            ("readyToProceed: [{name: p, object: {apiVersion: v1, kind: Pod, name: x, selector: a}}]", "with a name"),
            ("readyToProceed: [{name: p, object: {apiVersion: v1, kind: Pod}, path: '{.status}'}]", "not JSONPath"),
            ("volumeSnapshots: [{name: s, namespace: shop, selector: 'a in'}]", "must be a label selector"),
            ("volumeSnapshots: [{name: s, namespace: shop, interval: 5s}]", "must be at least 1m"),
            ("volumeSnapshots: [{name: s, namespace: shop, beforeUpdate: false}]", "would take no snapshots"),
        ])
    func refuses(setting: String, message: String) {
        let problems = StackFixture().with { $0.addOn += "\n    \(setting)" }.problems
        #expect(problems.count == 1 && problems.allSatisfy { $0.contains(message) }, "\(problems)")
    }
}
