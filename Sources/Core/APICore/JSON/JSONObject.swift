/// The fields of a JSON object, ordered by the bytes of their keys.
///
/// Iteration follows the order of the keys, never a hash seed, so anything derived from an object (an encoding, a
/// digest, a decision) is the same in every process. Objects in resources are small: a sorted array finds, copies and
/// compares them faster than a hash table would.
public struct JSONObject: Sendable, Hashable {
    public typealias Element = (key: String, value: JSONValue)

    private struct Field: Sendable, Hashable {
        let key: String
        var value: JSONValue
        // These distinguish most keys without a comparison, and fit into the space that `value` leaves in its last
        // word.
        private let length: UInt8
        private let isASCII: Bool

        init(key: String, value: JSONValue) {
            self.key = key
            self.value = value
            length = Self.length(of: key)
            isASCII = key.utf8Span.isKnownASCII
        }

        /// Returns the length of a key, truncated to eight bits.
        static func length(of key: String) -> UInt8 { UInt8(truncatingIfNeeded: key.utf8.count) }

        /// Whether the key has the same bytes as `other`, whose truncated length is given.
        func isNamed(_ other: String, length: UInt8) -> Bool {
            guard self.length == length, key == other else { return false }
            return isASCII && key.utf8.count == other.utf8.count || key.utf8.elementsEqual(other.utf8)
        }

        func isNamed(anyOf keys: [String]) -> Bool { keys.contains { isNamed($0, length: Self.length(of: $0)) } }

        static func == (left: Field, right: Field) -> Bool {
            left.isNamed(right.key, length: right.length) && left.value == right.value
        }

        func hash(into hasher: inout Hasher) {
            hasher.combine(key)
            hasher.combine(value)
        }
    }

    private var fields: [Field]

    public init() { fields = [] }

    /// Creates an object from `elements`; `combine` merges two values of the same key.
    public init(_ elements: [(String, JSONValue)], uniquingKeysWith combine: (JSONValue, JSONValue) -> JSONValue) {
        fields = elements.map { Field(key: $0.0, value: $0.1) }
        Self.sort(&fields)
        let isUnique = fields.indices.dropFirst().allSatisfy { !fields[$0].key.hasSameBytes(as: fields[$0 - 1].key) }
        if isUnique { return }
        let sorted = fields
        fields = []
        fields.reserveCapacity(sorted.count)
        for field in sorted {
            if let last = fields.last, last.key.hasSameBytes(as: field.key) {
                fields[fields.count - 1].value = combine(last.value, field.value)
            } else {
                fields.append(field)
            }
        }
    }

    /// Sorts fields by key; fields with the same key keep their order. Most objects are small or already sorted, so
    /// moving single fields is faster than a sort that is designed for many.
    private static func sort(_ fields: inout [Field]) {
        guard fields.count < searchThreshold else {
            return fields.sort { $0.key.precedesInBytes($1.key) }
        }
        for index in fields.indices.dropFirst() {
            var place = index
            while place > 0, fields[place].key.precedesInBytes(fields[place - 1].key) {
                fields.swapAt(place, place - 1)
                place -= 1
            }
        }
    }

    /// The fields of an object as they are read, in any order.
    struct Builder {
        private var fields: [Field] = []
        private var isInOrder = true

        /// Reserves room for as many fields as most objects have.
        init() { fields.reserveCapacity(4) }

        mutating func append(_ key: String, _ value: JSONValue) {
            if isInOrder, let last = fields.last { isInOrder = last.key.precedesInBytes(key) }
            fields.append(Field(key: key, value: value))
        }

        /// Returns the object, or a duplicate key and the position of the last field that has it.
        func build() -> Result<JSONObject, DuplicateKey> {
            var object = JSONObject()
            object.fields = fields
            if isInOrder { return .success(object) }
            JSONObject.sort(&object.fields)
            for (left, right) in zip(object.fields, object.fields.dropFirst())
            where left.key.hasSameBytes(as: right.key) {
                let last = fields.lastIndex { $0.key.hasSameBytes(as: left.key) }
                return .failure(DuplicateKey(key: left.key, position: last ?? 0))
            }
            return .success(object)
        }

        /// Returns the object with the last value of each key, and the keys that occur more than once.
        func merged() -> (object: JSONObject, repeated: [String]) {
            var object = JSONObject()
            var repeated: [String] = []
            for field in fields.sorted(by: { $0.key.precedesInBytes($1.key) }) {
                guard let last = object.fields.last, last.key.hasSameBytes(as: field.key) else {
                    object.fields.append(field)
                    continue
                }
                object.fields[object.fields.count - 1] = field
                if repeated.last != field.key { repeated.append(field.key) }
            }
            return (object, repeated)
        }
    }

    struct DuplicateKey: Error {
        var key: String
        var position: Int
    }

    public var keys: [String] { fields.map(\.key) }
    public var values: [JSONValue] { fields.map(\.value) }

    public subscript(key: String) -> JSONValue? {
        get {
            guard let index = index(of: key) else { return nil }
            return fields[index].value
        }
        set {
            switch (index(of: key), newValue) {
            case (let index?, let value?): fields[index].value = value
            case (let index?, nil): fields.remove(at: index)
            case (nil, let value?): fields.insert(Field(key: key, value: value), at: position(of: key).index)
            case (nil, nil): break
            }
        }
    }

    /// Whether both objects have the same fields with the same values, apart from the fields with these keys.
    public func equals(_ other: JSONObject, except ignored: [String]) -> Bool {
        var (own, others) = (0, 0)
        while own < count || others < other.count {
            if own < count, others < other.count, fields[own] == other.fields[others] {
                (own, others) = (own + 1, others + 1)
            } else if own < count, fields[own].isNamed(anyOf: ignored) {
                own += 1
            } else if others < other.count, other.fields[others].isNamed(anyOf: ignored) {
                others += 1
            } else {
                return false
            }
        }
        return true
    }

    /// Returns the field `second` of the object in the field `first`.
    func value(at first: String, _ second: String) -> JSONValue? {
        guard let index = index(of: first), case .object(let object) = fields[index].value else { return nil }
        return object[second]
    }

    /// Returns the value at the path `first`, `second`, `third`.
    func value(at first: String, _ second: String, _ third: String) -> JSONValue? {
        guard let index = index(of: first), case .object(let object) = fields[index].value else { return nil }
        return object.value(at: second, third)
    }

    /// Modifies the value of `key` in place, without a copy. Returns `false` if there is none.
    mutating func modify(_ key: String, _ body: (inout JSONValue) -> Void) -> Bool {
        guard let index = index(of: key) else { return false }
        body(&fields[index].value)
        return true
    }

    // External objects may have hundreds of thousands of fields. Inserting or removing a single field moves all
    // fields after it, so these methods make one pass over all of them.

    /// Returns the object with transformed values; a field is dropped if `transform` returns `nil`.
    public func compactMapValues(_ transform: (String, JSONValue) throws -> JSONValue?) rethrows -> JSONObject {
        var result = JSONObject()
        result.fields.reserveCapacity(fields.count)
        for field in fields {
            guard let value = try transform(field.key, field.value) else { continue }
            var changed = field
            changed.value = value
            result.fields.append(changed)
        }
        return result
    }

    /// Returns this object with the fields of `other` merged into it.
    ///
    /// - Parameter combine: Returns the value for a field of `other` from its key, its value in this object, if any,
    ///   and its value in `other`; `nil` drops the field.
    public func merging(
        _ other: JSONObject, _ combine: (_ key: String, _ old: JSONValue?, _ new: JSONValue) throws -> JSONValue?
    ) rethrows -> JSONObject {
        var result = JSONObject()
        result.fields.reserveCapacity(Swift.max(fields.count, other.fields.count))
        var next = fields.startIndex
        for field in other.fields {
            while next < fields.endIndex, fields[next].key.precedesInBytes(field.key) {
                result.fields.append(fields[next])
                next += 1
            }
            var merged = field
            var old: JSONValue?
            if next < fields.endIndex, fields[next].key.hasSameBytes(as: field.key) {
                old = fields[next].value
                next += 1
            }
            guard let value = try combine(field.key, old, field.value) else { continue }
            merged.value = value
            result.fields.append(merged)
        }
        result.fields += fields[next...]
        return result
    }

    /// Returns an equal object that uses the keys and the equal values of `other`, and whether the two are equal.
    func sharingStorage(with other: JSONObject) -> (object: JSONObject, isEqual: Bool) {
        var result = JSONObject()
        result.fields.reserveCapacity(fields.count)
        var isEqual = fields.count == other.fields.count
        for (position, field) in fields.enumerated() {
            let isAligned = position < other.count && field.key.hasSameBytes(as: other.fields[position].key)
            guard let index = isAligned ? position : other.index(of: field.key) else {
                result.fields.append(field)
                isEqual = false
                continue
            }
            var shared = other.fields[index]
            let value = field.value.sharing(shared.value)
            shared.value = value.value
            result.fields.append(shared)
            isEqual = isEqual && value.isEqual
        }
        return (isEqual ? other : result, isEqual)
    }

    /// The number of fields below which a linear search is faster than a binary one: testing two keys for equality is
    /// faster than ordering them.
    private static let searchThreshold = 32

    private func index(of key: String) -> Int? {
        guard fields.count < Self.searchThreshold else {
            let (index, found) = position(of: key)
            return found ? index : nil
        }
        let length = Field.length(of: key)
        var index = 0
        while index < fields.count {
            if fields[index].isNamed(key, length: length) { return index }
            index += 1
        }
        return nil
    }

    /// Returns the index of `key`, or of the first key after it.
    private func position(of key: String) -> (index: Int, found: Bool) {
        var low = 0
        var high = fields.count
        while low < high {
            let middle = (low + high) / 2
            if fields[middle].key.precedesInBytes(key) { low = middle + 1 } else { high = middle }
        }
        return (low, low < fields.count && fields[low].key.hasSameBytes(as: key))
    }
}

extension JSONObject: RandomAccessCollection {
    public var startIndex: Int { fields.startIndex }
    public var endIndex: Int { fields.endIndex }
    public subscript(position: Int) -> Element { (fields[position].key, fields[position].value) }
}

extension JSONObject: ExpressibleByDictionaryLiteral {
    public init(dictionaryLiteral elements: (String, JSONValue)...) {
        self.init(elements) { _, last in last }
    }
}
