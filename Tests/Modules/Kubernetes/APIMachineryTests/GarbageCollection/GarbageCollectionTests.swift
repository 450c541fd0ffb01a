import APIMachinery
import CorbelAPI
import Testing

@Suite("Garbage collection")
struct GarbageCollectionTests {
    static let kind = GroupKind("example.dev", "Widget")

    static func key(_ name: String, _ namespace: String = "ns") -> ObjectKey {
        ObjectKey(kind, namespace: namespace, name: name)
    }

    /// Returns a node whose UID is its name.
    static func node(
        _ name: String, owners: [String] = [], blocking: Bool = false, finalizers: [String] = [], deleting: Bool = false
    ) -> OwnershipNode {
        OwnershipNode(
            key: key(name), uid: name,
            ownerReferences: owners.map {
                OwnerReference(
                    apiVersion: "example.dev/v1", kind: "Widget", name: $0, uid: $0, blockOwnerDeletion: blocking)
            }, finalizers: finalizers, isDeleting: deleting)
    }

    typealias Row = Case<(nodes: [OwnershipNode], actions: [GarbageCollectorAction])>

    static let foreground = ["foregroundDeletion"]

    static let rows: [Row] = [
        Row("nothing to collect", ([node("a"), node("b", owners: ["a"])], [])),
        Row("the owner is gone", ([node("b", owners: ["a"])], [.delete(key("b"), uid: "b", .background)])),
        Row(
            "one owner of two is gone",
            ([node("a"), node("b", owners: ["a", "x"])], [.removeOwners(key("b"), uid: "b", owners: ["x"])])),
        Row("all owners are gone", ([node("b", owners: ["x", "y"])], [.delete(key("b"), uid: "b", .background)])),
        Row(
            "a dependent that is already being deleted",
            ([node("b", owners: ["x"], finalizers: ["f/f"], deleting: true)], [])),
        Row(
            "an owner that is being deleted but has a finalizer counts as present",
            ([node("a", finalizers: ["f/f"], deleting: true), node("b", owners: ["a"])], [])),
        Row(
            "foreground: dependents are deleted first",
            (
                [node("a", finalizers: foreground, deleting: true), node("b", owners: ["a"], blocking: true)],
                [.delete(key("b"), uid: "b", .background)]
            )),
        Row(
            "foreground: dependents with dependents are deleted in the foreground",
            (
                [
                    node("a", finalizers: foreground, deleting: true), node("b", owners: ["a"], blocking: true),
                    node("c", owners: ["b"], blocking: true),
                ], [.delete(key("b"), uid: "b", .foreground)]
            )),
        Row(
            "foreground: owners in a cycle do not wait for each other",
            (
                [
                    node("a", owners: ["c"], blocking: true, finalizers: foreground, deleting: true),
                    node("b", owners: ["a"], blocking: true, finalizers: foreground, deleting: true),
                    node("c", owners: ["b"], blocking: true),
                ], [.delete(key("c"), uid: "c", .background)]
            )),
        Row(
            "foreground: a dependent that does not block is not waited for",
            (
                [node("a", finalizers: foreground, deleting: true), node("b", owners: ["a"])],
                [.removeFinalizer(key("a"), uid: "a", "foregroundDeletion"), .delete(key("b"), uid: "b", .background)]
            )),
        Row(
            "foreground: a dependent with another owner loses the reference",
            (
                [
                    node("a", finalizers: foreground, deleting: true), node("b", owners: ["a", "c"], blocking: true),
                    node("c"),
                ],
                [.removeOwners(key("b"), uid: "b", owners: ["a"])]
            )),
        Row(
            "foreground: no dependents are left",
            (
                [node("a", finalizers: foreground, deleting: true)],
                [.removeFinalizer(key("a"), uid: "a", "foregroundDeletion")]
            )),
        Row(
            "foreground: waits for a dependent with a finalizer",
            (
                [
                    node("a", finalizers: foreground, deleting: true),
                    node("b", owners: ["a"], blocking: true, finalizers: ["f/f"], deleting: true),
                ], []
            )),
        Row(
            "orphan: dependents lose the reference",
            (
                [node("a", finalizers: ["orphan"], deleting: true), node("b", owners: ["a"])],
                [.removeOwners(key("b"), uid: "b", owners: ["a"])]
            )),
        Row(
            "orphan: all dependents have lost the reference",
            ([node("a", finalizers: ["orphan"], deleting: true)], [.removeFinalizer(key("a"), uid: "a", "orphan")])),
        Row(
            "a dependent's own finalizer decides on its dependents",
            ([node("b", owners: ["x"], finalizers: ["orphan"])], [.delete(key("b"), uid: "b", nil)])),
    ]

    /// Returns all actions that are due among these objects.
    static func actions(for nodes: [OwnershipNode], servedKinds: Set<GroupKind>) -> [GarbageCollectorAction] {
        var index = OwnershipIndex(servedKinds: servedKinds)
        for node in nodes { index.update(node) }
        return index.drainActions()
    }

    @Test("Actions, whatever the order of the objects", arguments: rows)
    func computesActionsInAnyOrder(_ row: Row) {
        #expect(Self.actions(for: row.value.nodes, servedKinds: [Self.kind]) == row.value.actions)
        #expect(
            Self.actions(for: row.value.nodes.reversed(), servedKinds: [Self.kind]) == row.value.actions)
    }

    @Test("An owner of a kind that is not served counts as present")
    func unservedOwnerCountsAsPresent() {
        #expect(Self.actions(for: [Self.node("b", owners: ["a"])], servedKinds: []).isEmpty)
    }

    @Test("An owner reference matches no object in another namespace or with another name")
    func mismatchedOwnerCountsAsGone() {
        var elsewhere = Self.node("a")
        elsewhere.key = Self.key("a", "other")
        let dependent = Self.node("b", owners: ["a"])
        let gone: [GarbageCollectorAction] = [.delete(Self.key("b"), uid: "b", .background)]
        #expect(Self.actions(for: [elsewhere, dependent], servedKinds: [Self.kind]) == gone)
        elsewhere.key = Self.key("renamed")
        #expect(Self.actions(for: [elsewhere, dependent], servedKinds: [Self.kind]) == gone)
        var clusterScoped = dependent
        clusterScoped.key = Self.key("b", "")
        #expect(Self.actions(for: [Self.node("a"), clusterScoped], servedKinds: [Self.kind]).isEmpty)
    }

    @Test(
        "The finalizers of each propagation policy",
        arguments: [
            ([], .background, []), ([], .foreground, ["foregroundDeletion"]), ([], .orphan, ["orphan"]),
            (["f/f"], .orphan, ["f/f", "orphan"]), (["orphan", "f/f"], .background, ["f/f"]),
            (["orphan"], .foreground, ["foregroundDeletion"]), (["orphan"], .orphan, ["orphan"]),
        ] as [([String], PropagationPolicy, [String])])
    func policySetsFinalizers(_ present: [String], _ policy: PropagationPolicy, _ expected: [String]) {
        #expect(PropagationPolicy.finalizers(present, for: policy) == expected)
    }
}
