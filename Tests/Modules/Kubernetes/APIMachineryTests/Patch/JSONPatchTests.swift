import APIMachinery
import CorbelAPI
import Testing

@Suite("JSON Patch (RFC 6902)")
struct JSONPatchTests {
    typealias Row = Case<(document: JSONValue, patch: JSONValue, result: JSONValue)>

    static let rows: [Row] = [
        Row("add a field", (["a": 1], [["op": "add", "path": "/b", "value": 2]], ["a": 1, "b": 2])),
        Row("add replaces a field", (["a": 1], [["op": "add", "path": "/a", "value": 2]], ["a": 2])),
        Row("add into an array", (["a": [1, 3]], [["op": "add", "path": "/a/1", "value": 2]], ["a": [1, 2, 3]])),
        Row("add at the end by index", (["a": [1]], [["op": "add", "path": "/a/1", "value": 2]], ["a": [1, 2]])),
        Row("add at the end by dash", (["a": [1]], [["op": "add", "path": "/a/-", "value": 2]], ["a": [1, 2]])),
        Row("add the whole document", (["a": 1], [["op": "add", "path": "", "value": ["b": 1]]], ["b": 1])),
        Row("add a null", (["a": 1], [["op": "add", "path": "/b", "value": .null]], ["a": 1, "b": .null])),
        Row("remove a field", (["a": 1, "b": 2], [["op": "remove", "path": "/a"]], ["b": 2])),
        Row("remove an element", (["a": [1, 2, 3]], [["op": "remove", "path": "/a/1"]], ["a": [1, 3]])),
        Row(
            "replace",
            (["a": ["b": [1, 2]]], [["op": "replace", "path": "/a/b/1", "value": 9]], ["a": ["b": [1, 9]]])),
        Row("replace the whole document", (["a": 1], [["op": "replace", "path": "", "value": [:]]], [:])),
        Row("move a field", (["a": 1], [["op": "move", "from": "/a", "path": "/b"]], ["b": 1])),
        Row(
            "move an element", (["a": [1, 2, 3]], [["op": "move", "from": "/a/0", "path": "/a/2"]], ["a": [2, 3, 1]])),
        Row("move onto itself", (["a": 1], [["op": "move", "from": "/a", "path": "/a"]], ["a": 1])),
        Row("copy", (["a": ["x": 1]], [["op": "copy", "from": "/a", "path": "/b"]], ["a": ["x": 1], "b": ["x": 1]])),
        Row("test passes", (["a": ["x": 1]], [["op": "test", "path": "/a", "value": ["x": 1]]], ["a": ["x": 1]])),
        Row("test compares numbers by value", (["a": 1], [["op": "test", "path": "/a", "value": 1.0]], ["a": 1])),
        Row("test for null of a missing value", (["a": 1], [["op": "test", "path": "/b", "value": .null]], ["a": 1])),
        Row(
            "escaped pointer",
            (["a/b": 1, "c~d": 2], [["op": "remove", "path": "/a~1b"], ["op": "remove", "path": "/c~0d"]], [:])),
        Row("empty key", (["": 1], [["op": "replace", "path": "/", "value": 2]], ["": 2])),
        Row(
            "order matters",
            ([:], [["op": "add", "path": "/a", "value": []], ["op": "add", "path": "/a/-", "value": 1]], ["a": [1]])),
    ]

    @Test("Valid patches", arguments: rows)
    func appliesValidPatches(_ row: Row) throws {
        #expect(try JSONPatch.apply(row.value.patch, to: row.value.document) == row.value.result)
    }

    typealias InvalidPatch = Case<(patch: JSONValue, reason: StatusError.Reason)>

    static let invalidPatches: [InvalidPatch] = [
        InvalidPatch("no array", (["op": "add"], .badRequest)),
        InvalidPatch("unknown op", ([["op": "merge", "path": "/a"]], .badRequest)),
        InvalidPatch("no path", ([["op": "remove"]], .badRequest)),
        InvalidPatch("no value", ([["op": "add", "path": "/a"]], .badRequest)),
        InvalidPatch("no from", ([["op": "copy", "path": "/a"]], .badRequest)),
        InvalidPatch("pointer without slash", ([["op": "remove", "path": "a"]], .badRequest)),
        InvalidPatch("bad escape", ([["op": "remove", "path": "/~2"]], .badRequest)),
        InvalidPatch("failed test", ([["op": "test", "path": "/a", "value": 2]], .invalid)),
        InvalidPatch("test of a missing value", ([["op": "test", "path": "/x", "value": 2]], .invalid)),
        InvalidPatch("remove a missing value", ([["op": "remove", "path": "/x"]], .invalid)),
        InvalidPatch("remove the document", ([["op": "remove", "path": ""]], .invalid)),
        InvalidPatch("replace a missing value", ([["op": "replace", "path": "/x", "value": 1]], .invalid)),
        InvalidPatch("add below a missing value", ([["op": "add", "path": "/x/y", "value": 1]], .invalid)),
        InvalidPatch("add below a number", ([["op": "add", "path": "/a/y", "value": 1]], .invalid)),
        InvalidPatch("index out of range", ([["op": "add", "path": "/l/3", "value": 1]], .invalid)),
        InvalidPatch("leading zero", ([["op": "add", "path": "/l/01", "value": 1]], .invalid)),
        InvalidPatch("dash refers to no element", ([["op": "remove", "path": "/l/-"]], .invalid)),
        InvalidPatch("move into itself", ([["op": "move", "from": "/o", "path": "/o/p"]], .invalid)),
    ]

    @Test("Rejected patches", arguments: invalidPatches)
    func rejectsInvalidPatches(_ row: InvalidPatch) {
        let document: JSONValue = ["a": 1, "l": [1, 2], "o": ["p": 1]]
        #expect(failure { try JSONPatch.apply(row.value.patch, to: document) }?.reason == row.value.reason)
    }

    @Test("An error names the operation and its path")
    func errorNamesOperation() {
        let patch: JSONValue = [["op": "add", "path": "/a", "value": 1], ["op": "test", "path": "/a", "value": 2]]
        #expect(
            failure { try JSONPatch.apply(patch, to: [:]) }?.message
                == "operation 1 of the JSON patch (test \"/a\") failed: "
                + "the value differs from the expected one"
        )
    }

    @Test("More than 10,000 operations are rejected")
    func limitsOperationCount() throws {
        let operation: JSONValue = ["op": "test", "path": "/a", "value": 1]
        let most = JSONValue.array(Array(repeating: operation, count: JSONPatch.operationLimit))
        #expect(try JSONPatch.apply(most, to: ["a": 1]) == ["a": 1])
        let more = JSONValue.array(Array(repeating: operation, count: JSONPatch.operationLimit + 1))
        #expect(failure { try JSONPatch.apply(more, to: ["a": 1]) }?.reason == .requestEntityTooLarge)
    }

    @Test("Copies cannot grow a document without limit")
    func limitsCopiedBytes() {
        let copy: JSONValue = ["op": "copy", "from": "", "path": "/x"]
        let patch = JSONValue.array(Array(repeating: copy, count: 40))
        let document: JSONValue = ["a": .string(String(repeating: "a", count: 200_000))]
        #expect(failure { try JSONPatch.apply(patch, to: document) }?.reason == .requestEntityTooLarge)
    }

    @Test("Copies and moves cannot nest a document without limit", arguments: ["copy", "move"])
    func limitsRepeatedNesting(verb: String) {
        // Each copy puts the whole document below its own deepest leaf. Each move adds one chain to the end of
        // the previous ones.
        var path = ""
        var patch: [JSONValue] = []
        for index in 0..<(verb == "copy" ? 12 : 40) {
            if verb == "copy" {
                patch.append(["op": "copy", "from": "", "path": .string(path + "/x")])
                path = path + "/x" + path
            } else {
                path += "/x"
                patch.append(["op": "move", "from": .string("/\(index)"), "path": .string(path)])
                path += String(repeating: "/x", count: 9)
            }
        }
        let chain = (0..<10).reduce(JSONValue.object([:])) { inner, _ in ["x": inner] }
        let chains = JSONObject((0..<40).map { ("\($0)", chain) }) { first, _ in first }
        let error = failure { try JSONPatch.apply(.array(patch), to: verb == "copy" ? [:] : .object(chains)) }
        #expect(error?.reason == .requestEntityTooLarge)
        #expect(error?.message.contains("deeper than 256") == true)
    }

    @Test("A pointer survives a round trip through text", arguments: ["", "/", "/a", "/a~1b/~0/0"])
    func pointerRoundTrips(_ text: String) throws {
        #expect(try JSONPointer(text).description == text)
    }

    @Test("No operation can nest a document deeper than the parser accepts")
    func limitsDepthOfEveryOperation() throws {
        /// Returns nested objects and a pointer to the innermost one.
        func nested(_ count: Int) -> (document: JSONValue, pointer: String) {
            ((0..<count).reduce([:]) { inner, _ in ["a": inner] }, String(repeating: "/a", count: count))
        }
        let half = nested(130)
        let beside: JSONValue = ["tree": half.document, "twin": half.document]
        let patches: [JSONValue] = [
            [["op": "copy", "from": "/tree", "path": .string("/twin" + half.pointer + "/b")]],
            [["op": "move", "from": "/tree", "path": .string("/twin" + half.pointer + "/b")]],
            [["op": "add", "value": half.document, "path": .string("/twin" + half.pointer + "/b")]],
            [["op": "replace", "value": half.document, "path": .string("/twin" + half.pointer)]],
        ]
        for patch in patches {
            #expect(throws: StatusError.self) { try JSONPatch.apply(patch, to: beside) }
        }
        let fitting: JSONValue = [["op": "copy", "from": "/tree", "path": "/twin/b"]]
        #expect(throws: Never.self) { try JSONPatch.apply(fitting, to: beside) }
    }
}
