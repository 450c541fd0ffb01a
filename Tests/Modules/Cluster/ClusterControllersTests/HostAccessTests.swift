import APIMachinery
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Disruption
import Testing

@testable import ClusterControllers

@Suite("Access rights of a host at its site")
struct HostAccessTests {
    struct Case: Sendable, CustomTestStringConvertible {
        /// `verb resource[/subresource] name`, `-` for no name.
        var words: String
        var isAllowed: Bool

        init(_ words: String, _ isAllowed: Bool) {
            self.words = words
            self.isAllowed = isAllowed
        }

        var testDescription: String { words }

        func access(in namespace: String) -> ResourceAccess {
            let parts = words.split(separator: " ").map(String.init)
            let resource = parts[1].split(separator: "/").map(String.init)
            let groups = [
                "hostmachines": APIGroup.infrastructure, "edgeclusters": APIGroup.corbel,
                "clusterrevisions": APIGroup.corbel, "clusterupdates": APIGroup.corbel,
            ]
            return ResourceAccess(
                verb: parts[0], group: groups[resource[0]] ?? "", resource: resource[0],
                subresource: resource.count > 1 ? resource[1] : "", namespace: namespace,
                name: parts[2] == "-" ? "" : parts[2])
        }
    }

    private static let machine = {
        var machine = Machine(namespace: "berlin", name: "edge-h1")
        machine.uid = "1"
        machine.clusterName = "edge"
        machine.labels[WellKnown.clusterName] = "edge"
        machine.json["metadata", "annotations", Annotation.host] = "h1"
        return machine
    }()

    private static let policy = {
        let access = HostAccess(machine, project: machine.namespace)
        return AccessPolicy([Unstructured(access.role), Unstructured(access.binding)])
    }()

    @Test(
        "A host can write the status of its own machine, and reads no Secret but its own",
        arguments: [
            Case("list hostmachines -", true), Case("watch hostmachines -", true),
            Case("get hostmachines edge-h1", true), Case("patch hostmachines/status edge-h1", true),
            Case("update hostmachines/status edge-h1", true), Case("patch hostmachines/status edge-h2", false),
            Case("patch hostmachines edge-h1", false), Case("delete hostmachines edge-h1", false),
            Case("get secrets edge-h1-bootstrap", true), Case("get secrets edge-h2-bootstrap", false),
            Case("list secrets -", false), Case("get pods here", false), Case("get edgeclusters edge", true),
            Case("list edgeclusters -", true), Case("patch edgeclusters edge", false),
            Case("patch edgeclusters/status edge", false), Case("list clusterrevisions -", true),
            Case("delete clusterrevisions edge-1", false), Case("list clusterupdates -", false),
        ])
    func limitsAccessToOwnObjects(_ example: Case) {
        let access = example.access(in: "berlin")
        #expect(Self.isAllowed(access, "corbel:host:berlin:h1") == example.isAllowed)
        #expect(!Self.isAllowed(access, "corbel:host:berlin:h2"), "another host")
        #expect(!Self.isAllowed(access, "corbel:host:munich:h1"), "a host of the same name elsewhere")
        #expect(!Self.isAllowed(example.access(in: "munich"), "corbel:host:berlin:h1"), "another namespace")
    }

    private static func isAllowed(_ access: ResourceAccess, _ user: String) -> Bool {
        policy.reason(allowing: access, user: user, groups: ["corbel:hosts", "system:authenticated"]) != nil
    }

    @Test("Each host of a site has its own rights, which are deleted with it")
    func createsRoleForEachHost() {
        var world = TestWorld(controlPlane: ["a", "b", "c"], workers: ["d"])
        world.run { $0.edgeCluster.phase == .running && $0.clusterAtSite.healthLevel == "Green" }
        let subjects = world.site.snapshot.list(RoleBinding.self).flatMap(\.subjects).map(\.name)
        #expect(subjects.sorted() == ["a", "b", "c", "d"].map { "corbel:host:site:\($0)" })
        let owners = world.site.snapshot.list(Role.self).flatMap(\.ownerReferences)
        #expect(Set(owners.map(\.name)) == Set(world.site.snapshot.list(Machine.self).map(\.name)))
        #expect(world.hub.snapshot.list(Role.self).isEmpty, "the hub gives hosts their rights in another way")
    }

    @Test("A revoked host loses its rights, and its last report no longer counts toward the quorum")
    func endsAccessOfRevokedHost() {
        var world = TestWorld.running(["a", "b", "c"])
        world.hub.change(EdgeHost.self, "c") { $0.isRevoked = true }
        world.run()
        let subjects = world.site.snapshot.list(RoleBinding.self).flatMap(\.subjects).map(\.name)
        #expect(subjects.sorted() == ["corbel:host:site:a", "corbel:host:site:b"])
        let machines = world.site.snapshot.list(HostMachine.self).map { Unstructured($0) }
        let withoutNodes = Snapshot(machines + [Unstructured(world.clusterAtSite)])
        #expect(ClusterScope(withoutNodes, namespace: "site", name: "edge").quorum.unhealthyHosts == ["c"])
    }
}
