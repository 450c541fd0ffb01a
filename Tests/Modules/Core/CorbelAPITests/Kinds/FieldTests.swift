import CorbelAPI
import Testing

@Suite("Field declarations")
struct FieldTests {
    @Test("An absent or invalid field reads as its default")
    func fallsBackToDefault() {
        var cluster = EdgeCluster(namespace: "default", name: "edge")
        cluster.json["status", "owner"] = "Elsewhere"
        #expect(cluster.owner == .hub && cluster.epoch == 1 && cluster.latestRevision == nil)
        #expect(cluster.updatePolicy.drainTimeout == Defaults.drainTimeout)
        #expect(!cluster.has(\.owner))
    }

    @Test("Writing a nested field keeps the unknown fields around it")
    func unknownFieldsSurvive() {
        var machine = HostMachine(namespace: "default", name: "edge-a")
        machine.spec = ["newer": 1, "task": ["id": "t1", "type": "Reboot", "newer": 2, "parameters": ["newer": 3]]]
        machine.task?.parameters.ignoresSystemPods = true
        let parameters: JSONValue = ["newer": 3, "ignoreSystemPods": true]
        let task: JSONValue = ["id": "t1", "type": "Reboot", "newer": 2, "parameters": parameters]
        #expect(machine.spec == ["newer": 1, "task": task])
    }

    @Test("nil removes a field, and an empty value does so only if the field omits it")
    func omitsNilAndEmptyValues() {
        var cluster = EdgeCluster(namespace: "default", name: "edge")
        cluster.status = ["latestRevision": "r1", "openUpdates": ["r1"], "members": ["a"]]
        cluster.latestRevision = nil
        cluster.openUpdates = []
        cluster.members = []
        #expect(cluster.status == ["members": []])
    }

    @Test("Durations, timestamps and maps are stored in Kubernetes' notation")
    func usesKubernetesNotation() {
        var cluster = EdgeCluster(namespace: "default", name: "edge")
        cluster.updatePolicy.validateLimit = .seconds(5400)
        cluster.hostsInMaintenance = ["a": Timestamp(seconds: 60)]
        #expect(cluster.spec == ["update": ["validateLimit": "1h30m"]])
        #expect(cluster.status == ["hostsInMaintenance": ["a": "1970-01-01T00:01:00Z"]])
    }

    @Test("The schema follows from the declarations")
    func derivesSchemaFromDeclarations() throws {
        let spec = try #require(EdgeCluster.definition.schema.properties["spec"])
        #expect(spec.required == ["profiles", "pools"])
        #expect(spec.properties["update"]?.properties["drainTimeout"]?.defaultValue == "15m")
        let pool = try #require(spec.properties["pools"]?.items?.schema)
        #expect(pool.properties["role"]?.allowedValues == ["control-plane", "worker"])
        #expect(pool.required == ["name", "role"] && !pool.preservesUnknownFields)
    }

    @Test("An extensible field has types, and accepts what a newer release adds")
    func extensibleSchema() throws {
        let status = try #require(EdgeCluster.definition.schema.properties["status"])
        let pool = try #require(status.properties["pools"]?.items?.schema)
        #expect(pool.preservesUnknownFields && pool.required.isEmpty)
        #expect(pool.properties["role"]?.allowedValues == [])
        #expect(pool.properties["maxUnavailable"]?.type == .integer)
        #expect(pool.properties["maxUnavailable"]?.defaultValue == nil)
    }

    @Test("Every field of an EdgeCluster's status has a sync direction, except those that the link merges or skips")
    func syncDirections() throws {
        let status = try #require(EdgeCluster.definition.schema.properties["status"])
        let synced = EdgeCluster.paths(synced: .hubToSite) + EdgeCluster.paths(synced: .siteToHub)
        let unsynced = status.properties.keys.filter { !synced.contains(["status", $0]) }
        #expect(unsynced.sorted() == ["conditions", "keptOut", "providerError", "usedApprovals", "waits"])
        #expect(synced.allSatisfy { $0.count == 2 })
    }
}
