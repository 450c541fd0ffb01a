import CorbelAPI
import Testing

@Suite("JSON objects")
struct JSONObjectTests {
    @Test("Fields are sorted by the bytes of their keys, whatever their original order")
    func sortsFieldsByKey() throws {
        // In bytes: 42, 61, 61 62, C3, EF, F0.
        let keys = ["B", "a", "ab", "\u{E9}", "\u{FFFD}", "\u{1F600}"]
        var generator = SeededGenerator(seed: 11)
        for _ in 0..<50 {
            let shuffled = keys.shuffled(using: &generator)
            let pairs = shuffled.map { ($0, JSONValue($0)) }
            var assigned = JSONObject()
            for (key, value) in pairs { assigned[key] = value }
            let built = JSONObject(pairs) { $1 }
            let text = "{" + shuffled.map { "\"\($0)\":\"\($0)\"" }.joined(separator: ",") + "}"
            #expect(built.keys == keys)
            #expect(built.values == keys.map { JSONValue($0) })
            #expect(assigned == built)
            #expect(try JSONValue(parsing: text) == .object(built))
        }
    }

    @Test("Objects are equal except for some keys if they are equal without them")
    func equalityExcept() {
        let keys = ["a", "b", "c"]
        let values: [JSONValue?] = [nil, 1, 2]
        let objects = keys.reduce([JSONObject()]) { objects, key in
            objects.flatMap { object in
                values.map { value in
                    var object = object
                    object[key] = value
                    return object
                }
            }
        }
        for ignored in [[], ["a"], ["b"], ["c"], ["c", "a"], keys] {
            let pairs = objects.map { ($0, $0.compactMapValues { ignored.contains($0) ? nil : $1 }) }
            for (one, reduced) in pairs {
                #expect(
                    pairs.allSatisfy { one.equals($0.0, except: ignored) == (reduced == $0.1) }, "\(one), \(ignored)")
            }
        }
    }

    @Test("Canonically equivalent keys are distinct")
    func canonicalEquivalence() {
        var object: JSONObject = ["\u{E9}": 1]
        #expect(object["e\u{301}"] == nil)
        object["e\u{301}"] = 2
        #expect(object.count == 2)
        #expect(object["\u{E9}"] == 1)
        object["\u{E9}"] = nil
        #expect(object["e\u{301}"] == 2)
        #expect(object.count == 1)
    }

    @Test("The caller chooses between two values of the same key")
    func resolvesDuplicateKeys() {
        let pairs: [(String, JSONValue)] = [("a", 1), ("b", 2), ("a", 3), ("b", 4), ("c", 5)]
        #expect(JSONObject(pairs) { first, _ in first } == ["a": 1, "b": 2, "c": 5])
        #expect(JSONObject(pairs) { $1 } == ["a": 3, "b": 4, "c": 5])
        #expect((["a": 1, "a": 2] as JSONObject) == ["a": 2])
    }

    @Test("Fields are replaced and removed by key")
    func replacesAndRemovesFields() {
        var object: JSONObject = ["b": 1, "d": 2]
        object["b"] = 3
        object["c"] = 4
        object["a"] = nil
        object["d"] = nil
        object["e"] = nil
        #expect(object == ["b": 3, "c": 4])
        #expect(object.map(\.key) == ["b", "c"])
        #expect(object[0].value == 3)
    }

    @Test("Objects are merged, and fields changed or removed, in one pass")
    func mergesAndTransformsFields() {
        let old: JSONObject = ["a": 1, "c": 3, "e": 5]
        let merged = old.merging(["b": 2, "c": .null, "e": 6, "f": 7]) { key, old, new in
            #expect((old != nil) == (key == "c" || key == "e"))
            return new.isNull ? nil : new
        }
        #expect(merged == ["a": 1, "b": 2, "e": 6, "f": 7])
        #expect(merged.keys == ["a", "b", "e", "f"])
        #expect(merged.merging([:]) { $2 } == merged)
        #expect(JSONObject().merging(merged) { $2 } == merged)
        #expect(
            merged.compactMapValues { key, value in key == "b" ? nil : .array([value]) } == [
                "a": [1], "e": [6], "f": [7],
            ])
    }
}
