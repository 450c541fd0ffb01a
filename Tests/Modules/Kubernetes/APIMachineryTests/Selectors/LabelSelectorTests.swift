import APIMachinery
import CorbelAPI
import Testing

@Suite("Label selectors")
struct LabelSelectorTests {
    static let labels = ["a": "b", "c": "x", "e": "y", "g": "", "example.dev/k": "v"]

    @Test(
        "Selectors in text form",
        arguments: [
            ("", true), ("a=b", true), ("a==b", true), ("a = b", true), ("a=c", false), ("a!=b", false), ("a!=c", true),
            ("zz!=c", true),
            ("e in (x,y)", true), ("e in (x, z)", false), ("zz in (x)", false), ("e notin (x,z)", true),
            ("e notin (y)", false),
            ("zz notin (y)", true), ("g", true), ("zz", false), ("!zz", true), ("!g", false), ("g=", true),
            ("g in ()", true),
            ("a=b,c!=d,e in (x,y),c notin (z),g,!h", true), ("a=b,!g", false), ("example.dev/k=v", true),
            ("in", false), ("notin in (x)", false),
        ])
    func matchesTextSelectors(_ text: String, _ expected: Bool) throws {
        #expect(try LabelSelector(parsing: text).matches(Self.labels) == expected)
    }

    @Test(
        "Malformed selectors are rejected",
        arguments: [
            "a=b=c", "a b", "=b", "a in", "a in x", "a in (x", "a,", "!", "a>1", "a=b,,c", "-a=b", "a=-b", "a/b/c=d",
            "/a=b", "a=" + String(repeating: "x", count: 64),
        ])
    func rejectsMalformedText(_ text: String) {
        #expect(failure { try LabelSelector(parsing: text) }?.reason == .badRequest)
    }

    @Test("A selector prints as it was parsed", arguments: ["a=b,c!=d", "e in (x,y),f notin (y,z)", "g,!h"])
    func roundTripsThroughText(_ text: String) throws {
        #expect(try LabelSelector(parsing: text).description == text)
    }

    typealias Row = Case<(selector: JSONValue, expected: Bool)>

    static let rows: [Row] = [
        Row("empty selects everything", ([:], true)),
        Row("matchLabels", (["matchLabels": ["a": "b", "c": "x"]], true)),
        Row("all matchLabels must match", (["matchLabels": ["a": "b", "c": "y"]], false)),
        Row("In", (["matchExpressions": [["key": "e", "operator": "In", "values": ["x", "y"]]]], true)),
        Row("NotIn", (["matchExpressions": [["key": "e", "operator": "NotIn", "values": ["y"]]]], false)),
        Row(
            "NotIn of a missing label",
            (["matchExpressions": [["key": "zz", "operator": "NotIn", "values": ["y"]]]], true)),
        Row("Exists", (["matchExpressions": [["key": "g", "operator": "Exists"]]], true)),
        Row("DoesNotExist", (["matchExpressions": [["key": "g", "operator": "DoesNotExist"]]], false)),
    ]

    @Test("Selectors in object form", arguments: rows)
    func matchesObjectSelectors(_ row: Row) throws {
        #expect(
            try LabelSelector(object: row.value.selector, at: "spec.selector").matches(Self.labels)
                == row.value.expected)
    }

    @Test(
        "Malformed selectors in object form are rejected",
        arguments: [
            (["matchLabels": ["a": 1]], "spec.selector.matchLabels[a]"),
            ([], "spec.selector"), (["matchLabels": []], "spec.selector.matchLabels"),
            (["matchExpressions": [:]], "spec.selector.matchExpressions"),
            (["matchLabels": ["-a": "b"]], "spec.selector"),
            (["matchExpressions": [["operator": "Exists"]]], "spec.selector.matchExpressions[0].key"),
            (["matchExpressions": [["key": "a", "operator": "Like"]]], "spec.selector.matchExpressions[0].operator"),
            (["matchExpressions": [["key": "a", "operator": "In"]]], "spec.selector.matchExpressions[0].values"),
            (
                ["matchExpressions": [["key": "a", "operator": "Exists", "values": ["b"]]]],
                "spec.selector.matchExpressions[0].values"
            ),
        ] as [(JSONValue, String)])
    func rejectsMalformedObjects(_ selector: JSONValue, _ field: String) {
        let error = #expect(throws: FieldErrors.self) { try LabelSelector(object: selector, at: "spec.selector") }
        #expect(error?.errors.map(\.field) == [field])
    }

    @Test("The selector for everything")
    func everythingMatchesNoLabels() {
        #expect(LabelSelector.everything.matches([:]))
    }
}

@Suite("Field selectors")
struct FieldSelectorTests {
    static let object = Widget.object(["spec": ["color": "red", "replicas": 3]])

    @Test(
        "Selectors and whether they match",
        arguments: [
            ("", true), ("metadata.name=w", true), ("metadata.name==w", true), ("metadata.name!=w", false),
            ("metadata.name=w,metadata.namespace=other", false), ("spec.color=red", true), ("spec.replicas=3", true),
            ("spec.color!=blue,spec.replicas!=3", false), ("metadata.name=", false), (#"metadata.name!=a\,b"#, true),
        ])
    func matchesFields(_ text: String, _ expected: Bool) throws {
        #expect(try FieldSelector(parsing: text, for: Widget.definition).matches(Self.object) == expected)
    }

    @Test("A missing field counts as empty")
    func missingFieldIsEmpty() throws {
        #expect(try FieldSelector(parsing: "spec.color=", for: Widget.definition).matches(Widget.object()))
    }

    @Test("Escaped characters in values")
    func unescapesValues() throws {
        let selector = try FieldSelector(parsing: #"spec.color=a\,b\=c\\d"#, for: Widget.definition)
        #expect(selector.exactValue(of: ["spec", "color"]) == #"a,b=c\d"#)
    }

    @Test("A name is selected as it is", arguments: ["w", "a,b=c", #"a\b"#])
    func selectsNameLiterally(_ name: String) {
        let selector = FieldSelector(name: name)
        #expect(selector.exactValue(of: ["metadata", "name"]) == name)
        #expect(selector.matches(Self.object) == (name == "w"))
    }

    @Test("A selector returns the exact value that it requires of a field")
    func returnsExactValue() throws {
        let selector = try FieldSelector(parsing: "metadata.name=w,spec.color!=red", for: Widget.definition)
        #expect(selector.exactValue(of: ["metadata", "name"]) == "w")
        #expect(selector.exactValue(of: ["spec", "color"]) == nil)
    }

    @Test("Fields that the kind does not support are rejected")
    func rejectsUnsupportedFields() {
        let error = failure { try FieldSelector(parsing: "spec.foo=1", for: Widget.definition) }
        #expect(error?.reason == .badRequest)
        #expect(error?.message == "field label not supported: spec.foo")
        #expect(failure { try FieldSelector(parsing: "metadata.namespace=x", for: Widget.clusterScoped) } != nil)
    }

    @Test(
        "Malformed selectors", arguments: ["metadata.name", "=x", "metadata.name=a=b", #"metadata.name=a\b"#])
    func rejectsMalformedSelectors(_ text: String) {
        #expect(failure { try FieldSelector(parsing: text, for: Widget.definition) }?.reason == .badRequest)
    }
}
