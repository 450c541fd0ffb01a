import APIMachinery
import CorbelAPI
import Testing

@Suite("Human durations")
struct HumanDurationTests {
    @Test(
        "Durations are printed as in kubectl",
        arguments: [
            (-5, "<invalid>"), (-2, "<invalid>"), (-1, "0s"), (0, "0s"), (30, "30s"), (119, "119s"), (120, "2m"),
            (312, "5m12s"), (599, "9m59s"),
            (600, "10m"), (659, "10m"), (10_799, "179m"), (10_800, "3h"), (12_000, "3h20m"), (28_799, "7h59m"),
            (28_800, "8h"),
            (172_799, "47h"), (172_800, "2d"), (363_600, "4d5h"), (691_199, "7d23h"), (691_200, "8d"),
            (63_071_999, "729d"),
            (63_072_000, "2y"), (63_936_000, "2y10d"), (252_288_000, "8y"), (300_000_000, "9y"),
        ] as [(Int64, String)])
    func printsLikeKubectl(_ seconds: Int64, _ text: String) {
        #expect(HumanDuration.text(.seconds(seconds)) == text)
    }

    @Test("Less than two seconds in the future counts as now")
    func toleratesClockSkew() {
        #expect(HumanDuration.text(.milliseconds(-1500)) == "0s")
        #expect(HumanDuration.text(.milliseconds(-500)) == "0s")
    }
}

@Suite("Tables")
struct TableTests {
    static let object = Widget.stored([
        "metadata": ["creationTimestamp": .string(moment(0).rfc3339)],
        "spec": ["color": "red", "replicas": 3, "ports": [["name": "a"], ["name": "b"]], "tags": ["x", "y"]],
        "status": ["replicas": 2, "conditions": [["type": "Ready", "status": "True"]]],
    ])

    static func printer(_ include: IncludeObject = .metadata) -> TablePrinter {
        TablePrinter(definition: Widget.definition, now: moment(312), includeObject: include)
    }

    @Test("Cells of every type of column")
    func printsEveryColumnType() {
        let table = Self.printer().table(of: [Self.object])
        #expect(table["rows"]?.arrayValue?.first?["cells"] == ["w", "red", 3, "True", 2, "2/3", "x,y", "5m12s"])
    }

    @Test("Missing values are null or zero")
    func printsMissingValues() {
        let table = Self.printer().table(of: [Widget.object()])
        #expect(table["rows"]?.arrayValue?.first?["cells"] == ["w", .null, .null, .null, 0, "0/0", .null, .null])
    }

    @Test("A time that cannot be parsed is shown as invalid")
    func printsInvalidAge() {
        let table = Self.printer().table(of: [Widget.object(["metadata": ["creationTimestamp": "x"]])])
        #expect(table["rows"]?.arrayValue?.first?["cells"]?.arrayValue?.last == "<invalid>")
    }

    @Test("The first column is the name")
    func firstColumnIsName() {
        let table = Self.printer().table(of: [], listMetadata: ["resourceVersion": "5"])
        let columns = table["columnDefinitions"]?.arrayValue ?? []
        #expect(columns.map { $0["name"] } == ["Name", "Color", "Replicas", "Ready", "Ports", "Up", "Tags", "Age"])
        #expect(columns.map { $0["priority"] } == [0, 0, 0, 0, 0, 1, 0, 0])
        #expect(columns.first?["format"] == "name")
        #expect(table["kind"] == "Table")
        #expect(table["apiVersion"] == "meta.k8s.io/v1")
        #expect(table["metadata", "resourceVersion"] == "5")
        #expect(Self.printer().table(of: [], includesColumns: false)["columnDefinitions"] == [])
    }

    @Test("Rows contain the requested part of the object")
    func includesRequestedPart() throws {
        func object(_ include: IncludeObject) -> JSONValue? {
            Self.printer(include).table(of: [Self.object])["rows"]?.arrayValue?.first?["object"]
        }
        #expect(object(.none) == nil)
        #expect(object(.metadata)?["kind"] == "PartialObjectMetadata")
        #expect(object(.metadata)?["spec"] == nil)
        #expect(object(.object) == Self.object.json)
        #expect(try IncludeObject(parameter: nil) == .metadata)
        #expect(try IncludeObject(parameter: "Object") == .object)
        #expect(failure { try IncludeObject(parameter: "All") }?.reason == .badRequest)
    }

    @Test(
        "Events are printed as in Kubernetes",
        arguments: [
            (
                ["lastTimestamp": "2026-01-01T00:01:00Z", "firstTimestamp": "2026-01-01T00:00:00Z", "count": 3],
                "4m12s", "5m12s", 3
            ),
            (["eventTime": "2026-01-01T00:00:12.000000Z"], "5m", "5m", 1),
            (
                [
                    "eventTime": "2026-01-01T00:00:12.000000Z",
                    "series": ["count": 7, "lastObservedTime": "2026-01-01T00:05:00.000000Z"],
                ], "12s", "5m", 7
            ), ([:], "<unknown>", "<unknown>", 1),
        ] as [(JSONValue, String, String, Int)])
    func printsEventsLikeKubernetes(times: JSONValue, last: String, first: String, count: Int) {
        let now = Timestamp(rfc3339: "2026-01-01T00:05:12Z") ?? moment(0)
        var event = Event(namespace: "default", name: "e")
        event.json["involvedObject"] = ["kind": "EdgeHost", "name": "h", "fieldPath": "spec.x"]
        event.json["source"] = ["component": "corbel"]
        event.json["reportingInstance"] = "hub"
        for (name, value) in [("type", "Normal"), ("reason", "Started"), ("message", "It began.")] {
            event.json[name] = .string(value)
        }
        for (name, value) in times.objectValue ?? [:] { event.json[name] = value }
        let table = TablePrinter(definition: Event.definition, now: now).table(of: [Unstructured(event)])
        let columns = table["columnDefinitions"]?.arrayValue ?? []
        #expect(
            columns.filter { $0["priority"] == 0 }.map { $0["name"] } == [
                "Last Seen", "Type", "Reason", "Object", "Message",
            ])
        #expect(
            columns.filter { $0["priority"] == 1 }.map { $0["name"] } == [
                "Subobject", "Source", "First Seen", "Count", "Name",
            ])
        let cells: JSONValue = [
            .string(last), "Normal", "Started", "edgehost/h", "spec.x", "corbel, hub", "It began.", .string(first),
            JSONValue(count), "e",
        ]
        #expect(table["rows"]?.arrayValue?.first?["cells"] == cells)
    }

    @Test("A list of partial metadata")
    func buildsPartialMetadataList() {
        let list = PartialObjectMetadata.list(
            [PartialObjectMetadata.object(Self.object)], metadata: ["resourceVersion": "9"])
        #expect(list["kind"] == "PartialObjectMetadataList")
        #expect(list["items"]?.arrayValue?.first?["metadata", "name"] == "w")
    }

    /// Returns the cells of an object by the names of their columns.
    private func cells<Kind: TypedResource>(of object: Kind) -> [String: JSONValue] {
        let table = TablePrinter(definition: Kind.definition, now: moment(0)).table(of: [Unstructured(object)])
        let names = (table["columnDefinitions"]?.arrayValue ?? []).compactMap { $0["name"]?.stringValue }
        let cells = table["rows"]?.arrayValue?.first?["cells"]?.arrayValue ?? []
        return Dictionary(zip(names, cells)) { first, _ in first }
    }

    @Test("A new cluster shows the number of hosts that it requests")
    func printsDesiredHosts() {
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.spec = [
            "pools": [
                ["name": "a", "hosts": ["h1", "h2", "h3"]], ["name": "b", "hosts": ["h4", "h5"], "replicas": 1],
            ]
        ]
        #expect(cells(of: cluster)["Hosts"] == "0/4")
        cluster.json["status"] = ["hosts": 3, "readyHosts": 2]
        #expect(cells(of: cluster)["Hosts"] == "2/4")
    }

    @Test("A registration token shows how many hosts have registered with it, and how many may")
    func printsTokenUses() {
        var token = RegistrationToken(namespace: "default", name: "abc123")
        token.spec = ["expires": "2026-01-01T00:00:00Z"]
        #expect(cells(of: token)["Uses"] == 0 && cells(of: token)["MaxUses"] == .null)
        token.json["spec", "maxUses"] = 3
        token.uses = 2
        #expect(cells(of: token)["Uses"] == 2 && cells(of: token)["MaxUses"] == 3)
    }

    @Test("An update without a reported phase is pending approval")
    func printsDefaultUpdatePhase() {
        let update = Unstructured(ClusterUpdate(namespace: "default", name: "u"))
        let printer = TablePrinter(definition: ClusterUpdate.definition, now: moment(0), includeObject: .metadata)
        let table = printer.table(of: [update])
        let columns = table["columnDefinitions"]?.arrayValue ?? []
        let cells = table["rows"]?.arrayValue?.first?["cells"]?.arrayValue ?? []
        let phase = zip(columns, cells).first { column, _ in column["name"] == "Phase" }
        #expect(phase?.1 == "PendingApproval")
        #expect(columns.first { $0["name"] == "To" }?["priority"] == 1, "it repeats the name")
        let definition = ClusterUpdate.definition.customResourceDefinition
        let shown = definition.spec["versions"]?.arrayValue?.first?["additionalPrinterColumns"]?.arrayValue ?? []
        #expect(shown.first { $0["name"] == "Phase" }?["jsonPath"] == ".status.phase")
    }
}
