import APIMachinery
import CorbelAPI
import Testing

@Suite("Rules of server-side apply")
struct ApplyRuleTests {
    static func apply(
        _ configuration: Unstructured, to live: Unstructured?, by manager: String = "a", subresource: String = "",
        force: Bool = false
    ) throws -> Unstructured {
        try ServerSideApply.apply(
            configuration, to: live, by: FieldWriter(manager: manager, subresource: subresource, now: moment(9)),
            force: force, definition: Widget.definition)
    }

    @Test("A conflict on one field is reported with kube-apiserver's message")
    func reportsSingleConflict() throws {
        let live = try Self.apply(Widget.object(["spec": ["color": "red"]]), to: nil)
        let error = failure { try Self.apply(Widget.object(["spec": ["color": "blue"]]), to: live, by: "b") }
        #expect(error?.code == 409)
        #expect(error?.message == "Apply failed with 1 conflict: conflict with \"a\": .spec.color")
        #expect(
            error?.causes
                == [.init(reason: "FieldManagerConflict", message: "conflict with \"a\"", field: ".spec.color")])
    }

    @Test("Conflicts with an updater name its API version")
    func conflictNamesUpdaterAPIVersion() throws {
        let live = ManagedFields.trackUpdate(
            from: nil, to: Widget.object(["spec": ["color": "red", "replicas": 1]]),
            by: FieldWriter(manager: "u", now: moment(0)), definition: Widget.definition)
        let error = failure { try Self.apply(Widget.object(["spec": ["color": "blue", "replicas": 2]]), to: live) }
        #expect(
            error?.message
                == "Apply failed with 2 conflicts: conflicts with \"u\" using example.dev/v1:\n"
                + "- .spec.color\n- .spec.replicas")
    }

    @Test("A spec that a restored hub has adopted neither conflicts nor keeps a field that its user removes")
    func adoptedSpecHasNoOwner() throws {
        let live = ManagedFields.trackUpdate(
            from: nil, to: Widget.object(["spec": ["color": "red", "replicas": 1]]),
            by: FieldWriter(manager: EdgeCluster.controllerName, now: moment(0)), definition: Widget.definition)
        let applied = try Self.apply(Widget.object(["spec": ["color": "blue", "replicas": 1]]), to: live)
        #expect(try Self.apply(Widget.object(["spec": ["color": "blue"]]), to: applied).spec == ["color": "blue"])
    }

    @Test("Fields without a known manager belong to before-first-apply")
    func unmanagedFieldsBelongToBeforeFirstApply() throws {
        let live = Widget.stored(["spec": ["color": "red", "replicas": 1]])
        let error = failure { try Self.apply(Widget.object(["spec": ["color": "blue"]]), to: live) }
        #expect(error?.message.contains("\"before-first-apply\"") == true)
        let applied = try Self.apply(Widget.object(["spec": ["color": "red"]]), to: live)
        #expect(ManagedFields.entries(of: applied).map(\.manager) == ["a", "before-first-apply"])
    }

    @Test("Status is applied only through its subresource")
    func appliesStatusOnlyThroughSubresource() throws {
        let configuration = Widget.object(["spec": ["color": "red"], "status": ["phase": "Up"]])
        let main = try Self.apply(configuration, to: nil)
        #expect(main.json["status"] == nil)
        let both = try Self.apply(configuration, to: main, subresource: "status")
        #expect(both.status == ["phase": "Up"])
        let entries = ManagedFields.entries(of: both)
        #expect(entries.map(\.subresource) == ["", "status"])
        #expect(entries[1].fields.fieldsV1 == ["f:status": ["f:phase": [:]]])
        let without = try Self.apply(Widget.object(["status": [:]]), to: both, subresource: "status")
        #expect(without.json["spec", "color"] == "red")
        #expect(without.json["status", "phase"] == nil)
    }

    @Test("Fields transferred to an applier cause no conflict and are removed when it omits them")
    func transfersFieldsToApplier() throws {
        let applied = try Self.apply(Widget.object(["spec": ["color": "red", "replicas": 1]]), to: nil)
        let changed = Unstructured(json: MergePatch.apply(["spec": ["color": "blue", "name": "x"]], to: applied.json))
        let updated = ManagedFields.trackUpdate(
            from: applied, to: changed, by: FieldWriter(manager: "u", now: moment(9)), definition: Widget.definition)
        let next = Widget.object(["spec": ["color": "green", "replicas": 1]])
        #expect(failure { try Self.apply(next, to: updated) }?.reason == .conflict)
        func transfer(_ manager: String, _ field: [String]) -> Unstructured {
            ManagedFields.transferring(updatesOf: manager, toApplierOf: field, in: updated)
        }
        let transferred = transfer("u", ["spec", "replicas"])
        #expect(ManagedFields.entries(of: transferred).map(\.manager) == ["a"])
        #expect(try Self.apply(next, to: transferred).json["spec"] == ["color": "green", "replicas": 1])
        #expect(transfer("nobody", ["spec", "replicas"]) == updated)
        #expect(transfer("u", ["spec", "paused"]) == updated)
    }

    @Test("A configuration must not contain managed fields")
    func rejectsManagedFieldsInConfiguration() {
        let configuration = Widget.object(["metadata": ["managedFields": [["manager": "x"]]]])
        #expect(failure { try Self.apply(configuration, to: nil) }?.reason == .badRequest)
    }

    @Test("A resourceVersion or uid in the configuration is a precondition")
    func checksPreconditions() throws {
        let live = Widget.stored()
        #expect(try Self.apply(Widget.object(["metadata": ["resourceVersion": "7"]]), to: live).resourceVersion == "7")
        #expect(
            failure { try Self.apply(Widget.object(["metadata": ["resourceVersion": "6"]]), to: live) }?.reason
                == .conflict)
        #expect(
            failure { try Self.apply(Widget.object(["metadata": ["uid": "other"]]), to: live) }?.reason == .conflict)
        #expect(
            failure { try Self.apply(Widget.object(["metadata": ["resourceVersion": "6"]]), to: nil) }?.reason
                == .conflict)
    }

    @Test(
        "List elements without a unique identity are rejected",
        arguments: [
            (["ports": [["name": "x"], ["name": "x"]]], "spec.ports[1]"),
            (["ports": [["port": 1]]], "spec.ports[0].name"),
            (["tags": ["x", "x"]], "spec.tags[1]"),
        ] as [(JSONValue, String)])
    func rejectsAmbiguousListElements(_ spec: JSONValue, _ field: String) {
        let error = failure { try Self.apply(Widget.object(["spec": spec]), to: nil) }
        #expect(error?.reason == .invalid)
        #expect(error?.causes.map(\.field) == [field])
    }

    @Test("Managers own single labels, finalizers and owner references, but no server-set metadata")
    func ownsOnlyUserMetadata() throws {
        let configuration = Widget.object([
            "metadata": [
                "labels": ["l": "1"], "finalizers": ["x/f"], "creationTimestamp": "2020-01-01T00:00:00Z",
                "generation": 9,
                "ownerReferences": [["uid": "o", "name": "n", "kind": "K", "apiVersion": "v1"]],
            ]
        ])
        let applied = try Self.apply(configuration, to: Widget.stored(["metadata": ["finalizers": ["x/g"]]]))
        #expect(applied.finalizers == ["x/g", "x/f"])
        #expect(applied.generation == 3)
        let own = try #require(ManagedFields.entries(of: applied).first { $0.manager == "a" })
        #expect(
            own.fields.fieldsV1["f:metadata"] == [
                "f:labels": ["f:l": [:]], "f:finalizers": ["v:\"x/f\"": [:]],
                "f:ownerReferences": ["k:{\"uid\":\"o\"}": [:]],
            ])
        let removed = try Self.apply(Widget.object(), to: applied)
        #expect(removed.finalizers == ["x/g"])
        #expect(removed.labels.isEmpty)
        #expect(removed.name == "w")
        #expect(removed.uid == "u1")
    }
}

@Suite("Managed fields")
struct ManagedFieldsTests {
    static func track(
        _ old: Unstructured?, _ new: Unstructured, _ manager: String = "u", _ second: Int64 = 1,
        subresource: String = ""
    )
        -> Unstructured
    {
        ManagedFields.trackUpdate(
            from: old, to: new, by: FieldWriter(manager: manager, subresource: subresource, now: moment(second)),
            definition: Widget.definition)
    }

    @Test("An entry has the same format as in Kubernetes")
    func entryMatchesKubernetesFormat() {
        let object = Self.track(nil, Widget.object(["spec": ["color": "red"]]), subresource: "scale")
        #expect(
            object.json["metadata", "managedFields"] == [
                [
                    "manager": "u", "operation": "Update", "apiVersion": "example.dev/v1", "fieldsType": "FieldsV1",
                    "subresource": "scale", "time": .string(moment(1).rfc3339),
                    "fieldsV1": ["f:spec": [".": [:], "f:color": [:]]],
                ]
            ])
    }

    @Test("A write that changes nothing leaves the managed fields unchanged")
    func noOpWriteKeepsEntries() {
        let object = Self.track(nil, Widget.object(["spec": ["color": "red"]]))
        #expect(Self.track(object, object, "other", 5) == object)
        #expect(Self.track(object, object, "u", 5) == object)
    }

    @Test("Missing or empty managed fields in a request are ignored", arguments: [nil, []] as [JSONValue?])
    func ignoresEmptyManagedFields(_ requested: JSONValue?) {
        let object = Self.track(nil, Widget.object(["spec": ["color": "red"]]))
        var new = object
        new.json["metadata", "managedFields"] = requested
        #expect(Self.track(object, new, "u", 5) == object)
    }

    @Test("A single empty entry, or null, resets them", arguments: [[[:]], .null] as [JSONValue])
    func resetsManagedFields(_ requested: JSONValue) {
        let object = Self.track(nil, Widget.object(["spec": ["color": "red"]]))
        var new = object
        new.json["metadata", "managedFields"] = .some(requested)
        #expect(ManagedFields.entries(of: Self.track(object, new, "u", 5)).isEmpty)
    }

    @Test("A request may set managed fields; malformed ones are ignored")
    func acceptsManagedFieldsFromRequest() {
        let object = Self.track(nil, Widget.object(["spec": ["color": "red"]]))
        var new = object
        new.json["metadata", "managedFields"] = Self.track(nil, object, "moved").json["metadata", "managedFields"]
        #expect(ManagedFields.entries(of: Self.track(object, new)).map(\.manager) == ["moved"])
        new.json["metadata", "managedFields"] = [["manager": "x", "operation": "Update", "fieldsV1": ["q:x": [:]]]]
        #expect(ManagedFields.entries(of: Self.track(object, new)).map(\.manager) == ["u"])
    }

    @Test("Updates have at most ten entries, and the oldest updates share one")
    func capsUpdateEntries() {
        var object = Widget.object()
        for number in 1...14 {
            var next = object
            next.json["spec", "limits", "k\(number)"] = "v"
            object = Self.track(object, next, "u\(number)", Int64(number))
        }
        let entries = ManagedFields.entries(of: object)
        #expect(entries.map(\.manager) == ["ancient-changes"] + (6...14).map { "u\($0)" })
        #expect(entries[0].time == moment(5))
        #expect(entries[0].fields.contains([.field("spec"), .field("limits"), .field("k1")]))
        #expect(entries[0].fields.contains([.field("spec"), .field("limits"), .field("k5")]))
    }

    @Test(
        "The name of the manager, from the parameter or the user agent",
        arguments: [
            ("kubectl", "x/1", "kubectl"), (nil, "kubectl/v1.32 (linux)", "kubectl"), ("", "curl", "curl"),
            (nil, nil, "unknown"),
        ] as [(String?, String?, String)])
    func derivesManagerName(_ parameter: String?, _ userAgent: String?, _ expected: String) throws {
        #expect(try ManagedFields.manager(fieldManager: parameter, userAgent: userAgent) == expected)
    }

    @Test("Invalid names of managers are rejected", arguments: [String(repeating: "x", count: 129), "a\nb"])
    func rejectsInvalidManagerName(_ name: String) {
        #expect(throws: FieldErrors.self) { try ManagedFields.manager(fieldManager: name, userAgent: nil) }
    }
}

@Suite("Field sets")
struct FieldSetTests {
    static func set(_ json: JSONValue) throws -> FieldSet { try FieldSet(fieldsV1: json) }

    @Test(
        "A field set survives a round trip through JSON",
        arguments: [
            [:], ["f:a": [:]], ["f:a": [".": [:], "f:b": [:]]],
            ["f:l": ["k:{\"name\":\"x\",\"port\":1}": [".": [:], "f:v": [:]]]],
            ["f:s": ["v:\"x\"": [:], "v:1": [:]]], ["f:i": ["i:0": [:]]],
        ] as [JSONValue])
    func roundTripsThroughJSON(_ json: JSONValue) throws {
        #expect(try Self.set(json).fieldsV1 == json)
    }

    @Test(
        "Malformed field sets are rejected",
        arguments: [["a": [:]], ["f:a": 1], ["k:x": [:]], ["i:x": [:]], 3] as [JSONValue])
    func rejectsMalformedSets(_ json: JSONValue) {
        #expect(failure { try Self.set(json) }?.reason == .badRequest)
    }

    typealias Row = Case<
        (left: JSONValue, right: JSONValue, union: JSONValue, intersection: JSONValue, difference: JSONValue)
    >

    static let rows: [Row] = [
        Row("disjoint", (["f:a": [:]], ["f:b": [:]], ["f:a": [:], "f:b": [:]], [:], ["f:a": [:]])),
        Row("equal", (["f:a": [:]], ["f:a": [:]], ["f:a": [:]], ["f:a": [:]], [:])),
        Row(
            "a member and what is below it",
            (["f:a": [:]], ["f:a": ["f:b": [:]]], ["f:a": [".": [:], "f:b": [:]]], [:], ["f:a": [:]])),
        Row(
            "overlap below",
            (
                ["f:a": ["f:x": [:], "f:y": [:]]], ["f:a": ["f:y": [:], "f:z": [:]]],
                ["f:a": ["f:x": [:], "f:y": [:], "f:z": [:]]],
                ["f:a": ["f:y": [:]]], ["f:a": ["f:x": [:]]]
            )),
    ]

    @Test("Union, intersection and difference", arguments: rows)
    func computesSetOperations(_ row: Row) throws {
        let (left, right) = (try Self.set(row.value.left), try Self.set(row.value.right))
        #expect(left.union(right).fieldsV1 == row.value.union)
        #expect(left.intersection(right).fieldsV1 == row.value.intersection)
        #expect(left.subtracting(right).fieldsV1 == row.value.difference)
    }

    @Test("An inserted path belongs to the set, but its parent does not")
    func containsOnlyInsertedPaths() {
        var set = FieldSet()
        set.insert([.field("a"), .key(["n": "x"])])
        set.insert([.field("a"), .value("v")])
        #expect(set.contains([.field("a"), .key(["n": "x"])]))
        #expect(!set.contains([.field("a")]))
        #expect(set.paths == [[.field("a"), .key(["n": "x"])], [.field("a"), .value("v")]])
    }
}
