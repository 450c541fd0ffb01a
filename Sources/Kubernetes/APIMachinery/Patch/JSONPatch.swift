public import CorbelAPI

/// JSON Patch (RFC 6902) with the limits that Kubernetes sets.
public enum JSONPatch {
    /// The maximum number of operations in a patch, as in Kubernetes' API server.
    public static let operationLimit = 10_000

    /// The maximum number of bytes that `copy` operations may add in total. Without this limit, forty copies of a
    /// document into itself exhaust the memory. With it, the result is no longer than the document, the patch and
    /// this limit together.
    public static let copyLimitBytes = 3 << 20

    /// The maximum total size, in fields and elements, of the containers that operations insert into or remove from,
    /// since that shifts the following elements. Without this limit, ten thousand insertions into a million elements
    /// take minutes.
    static let workLimit = 300_000_000

    /// The maximum depth of the result, which is also the limit of the JSON parser. Without this limit, each copy of a
    /// document into its own deepest leaf doubles the depth, and code that walks the result exhausts the stack.
    public static let depthLimit = JSONLimits().depth

    /// Returns the document after all operations of `patch`, an array of operation objects.
    ///
    /// - Precondition: The document and the patch were parsed, so that neither is deeper than ``depthLimit``.
    /// - Throws: ``StatusError``: `BadRequest` for a malformed JSON patch, `RequestEntityTooLarge` beyond the limits,
    ///   and `Invalid` if an operation does not fit the document or a `test` fails, as in Kubernetes.
    public static func apply(_ patch: JSONValue, to document: JSONValue) throws -> JSONValue {
        guard let operations = patch.arrayValue else {
            throw StatusError(.badRequest, "a JSON patch must be an array of operations, not \(patch.typeName)")
        }
        guard operations.count <= operationLimit else {
            throw StatusError(
                .requestEntityTooLarge,
                "a JSON patch may contain at most \(operationLimit) operations, but this one contains "
                    + "\(operations.count)")
        }
        var editor = Editor(document: document)
        for (index, operation) in operations.enumerated() {
            try editor.perform(try Operation(operation, index: index))
        }
        return editor.document
    }
}

extension JSONPatch {
    private enum Verb: String {
        case add, remove, replace, move, copy, test
    }

    private struct Operation {
        let verb: Verb
        let path: JSONPointer
        let from: JSONPointer
        let value: JSONValue
        let index: Int

        init(_ json: JSONValue, index: Int) throws {
            guard let verb = json["op"]?.stringValue.flatMap(Verb.init) else {
                throw Self.malformed(index, "op must be one of add, remove, replace, move, copy and test")
            }
            guard let path = json["path"]?.stringValue else {
                throw Self.malformed(index, "path must be a JSON pointer")
            }
            self.verb = verb
            self.index = index
            self.path = try JSONPointer(path)
            from = try Self.source(of: json, verb, index)
            value = try Self.value(of: json, verb, index)
        }

        private static func source(of json: JSONValue, _ verb: Verb, _ index: Int) throws -> JSONPointer {
            guard verb == .move || verb == .copy else { return JSONPointer(tokens: []) }
            guard let from = json["from"]?.stringValue else { throw malformed(index, "from must be a JSON pointer") }
            return try JSONPointer(from)
        }

        private static func value(of json: JSONValue, _ verb: Verb, _ index: Int) throws -> JSONValue {
            guard verb == .add || verb == .replace || verb == .test else { return .null }
            guard let value = json["value"] else { throw malformed(index, "value is missing") }
            return value
        }

        private static func malformed(_ index: Int, _ reason: String) -> StatusError {
            StatusError(.badRequest, "operation \(index) of the JSON patch is malformed: \(reason)")
        }

        /// Returns the error for an operation that does not fit the document.
        func failure(_ reason: String) -> StatusError {
            StatusError(
                .invalid, "operation \(index) of the JSON patch (\(verb.rawValue) \"\(path)\") failed: \(reason)")
        }
    }

    /// Performs operations in order. After a failure the document is unusable. It never exceeds the depth limit, not
    /// even temporarily, since releasing a value walks it too.
    private struct Editor {
        var document: JSONValue
        /// The number of bytes in values that were copied, or examined because they were moved further down.
        private var copiedBytes = 0
        private var work = 0

        init(document: JSONValue) { self.document = document }

        mutating func perform(_ operation: Operation) throws {
            switch operation.verb {
            case .add: try add(operation.value, operation)
            case .remove: _ = try remove(operation.path, operation)
            case .replace: try replace(operation)
            case .move: try move(operation)
            case .copy: try copy(operation)
            case .test: try test(operation)
            }
        }

        private mutating func add(_ value: JSONValue, _ operation: Operation) throws {
            try checkDepth(for: value, operation)
            try insert(value, operation)
        }

        private func checkDepth(for value: JSONValue, _ operation: Operation) throws {
            guard !value.isDeeper(than: depthLimit - operation.path.tokens.count) else {
                throw StatusError(
                    .requestEntityTooLarge,
                    "operation \(operation.index) of the JSON patch nests the document deeper than \(depthLimit)")
            }
        }

        private mutating func insert(_ value: JSONValue, _ operation: Operation) throws {
            guard !operation.path.tokens.isEmpty else {
                document = value
                return
            }
            var size = 0
            try document.editContainer(of: operation.path.tokens[...], operation.failure) { container, token in
                size = container.elementCount
                switch container {
                case .object: container[token] = value
                case .array(var elements):
                    container = .null
                    let end = elements.count
                    guard let index = token == "-" ? end : arrayIndex(token), index <= end else {
                        throw operation.failure("index \"\(token)\" is not in 0...\(end)")
                    }
                    elements.insert(value, at: index)
                    container = .array(elements)
                default: throw operation.failure("its parent is \(container.typeName), not an object or array")
                }
            }
            try chargeWork(size)
        }

        private mutating func chargeWork(_ size: Int) throws {
            work += size
            guard work <= workLimit else {
                throw StatusError(
                    .requestEntityTooLarge,
                    "the JSON patch inserts into, or removes from, arrays and objects that are too large for so many "
                        + "operations: replace the whole array or object instead")
            }
        }

        private mutating func remove(_ path: JSONPointer, _ operation: Operation) throws -> JSONValue {
            guard !path.tokens.isEmpty else { throw operation.failure("the whole document cannot be removed") }
            var removed = JSONValue.null
            var size = 0
            try document.editContainer(of: path.tokens[...], operation.failure) { container, token in
                size = container.elementCount
                removed = try container.element(token, operation.failure)
                switch container {
                case .array(var elements):
                    container = .null
                    if let index = arrayIndex(token) { elements.remove(at: index) }
                    container = .array(elements)
                default: container[token] = nil
                }
            }
            try chargeWork(size)
            return removed
        }

        private mutating func replace(_ operation: Operation) throws {
            try checkDepth(for: operation.value, operation)
            guard !operation.path.tokens.isEmpty else {
                document = operation.value
                return
            }
            try document.editContainer(of: operation.path.tokens[...], operation.failure) { container, token in
                _ = try container.element(token, operation.failure)
                container.setElement(token, operation.value)
            }
        }

        private mutating func move(_ operation: Operation) throws {
            guard operation.from != operation.path else {
                _ = try document.value(at: operation.from, operation.failure)
                return
            }
            guard !operation.from.contains(operation.path) else {
                throw operation.failure("a value cannot be moved into itself (from \"\(operation.from)\")")
            }
            let value = try remove(operation.from, operation)
            // A value that moves up or sideways gets no deeper, so it need not be examined.
            guard operation.path.tokens.count > operation.from.tokens.count else {
                return try insert(value, operation)
            }
            try chargeCopy(value)
            try add(value, operation)
        }

        private mutating func copy(_ operation: Operation) throws {
            let value = try document.value(at: operation.from, operation.failure)
            try chargeCopy(value)
            try add(value, operation)
        }

        private mutating func chargeCopy(_ value: JSONValue) throws {
            copiedBytes += value.encoded.count
            guard copiedBytes <= copyLimitBytes else {
                throw StatusError(
                    .requestEntityTooLarge,
                    "the JSON patch copies more than \(copyLimitBytes) bytes, or moves them to a deeper level")
            }
        }

        /// A missing value passes a test for null, as in Kubernetes.
        private func test(_ operation: Operation) throws {
            let found: JSONValue
            do {
                found = try document.value(at: operation.path, operation.failure)
            } catch let error as StatusError {
                guard operation.value.isNull else { throw error }
                return
            }
            guard found.isEquivalent(to: operation.value) else {
                throw operation.failure("the value differs from the expected one")
            }
        }
    }
}

/// Returns the index that a pointer's token names: digits without a leading zero.
private func arrayIndex(_ token: String) -> Int? {
    guard token == "0" || (!token.hasPrefix("0") && token.utf8.allSatisfy(\.isDigit)) else { return nil }
    return Int(token)
}

extension JSONValue {
    var elementCount: Int { arrayValue?.count ?? objectValue?.count ?? 0 }

    fileprivate func value(at pointer: JSONPointer, _ failure: (String) -> StatusError) throws -> JSONValue {
        try pointer.tokens.reduce(self) { try $0.element($1, failure) }
    }

    /// Returns the child that a pointer's token names.
    fileprivate func element(_ token: String, _ failure: (String) -> StatusError) throws -> JSONValue {
        switch self {
        case .object(let object):
            guard let value = object[token] else { throw failure("there is no field \"\(token)\"") }
            return value
        case .array(let elements):
            guard let index = arrayIndex(token), index < elements.count else {
                throw failure("there is no element \"\(token)\" among \(elements.count)")
            }
            return elements[index]
        default:
            throw failure("\(typeName) has no field \"\(token)\"")
        }
    }

    /// Replaces a child that is known to exist.
    fileprivate mutating func setElement(_ token: String, _ value: JSONValue) {
        if case .array(var elements) = self {
            self = .null
            if let index = arrayIndex(token) { elements[index] = value }
            self = .array(elements)
        } else {
            self[token] = value
        }
    }

    /// Lets `body` change the object or array that contains the last token. Each child is taken out of its parent
    /// while it changes, so that no array is copied.
    fileprivate mutating func editContainer(
        of tokens: ArraySlice<String>, _ failure: (String) -> StatusError,
        _ body: (inout JSONValue, String) throws -> Void
    ) throws {
        guard let token = tokens.first else { return }
        guard tokens.count > 1 else { return try body(&self, token) }
        var child = try element(token, failure)
        setElement(token, .null)
        try child.editContainer(of: tokens.dropFirst(), failure, body)
        setElement(token, child)
    }

    /// Equality as RFC 6902 defines it: numbers are equal when their values are.
    fileprivate func isEquivalent(to other: JSONValue) -> Bool {
        switch (self, other) {
        case (.array(let left), .array(let right)):
            return left.count == right.count && zip(left, right).allSatisfy { $0.isEquivalent(to: $1) }
        case (.object(let left), .object(let right)):
            return left.count == right.count
                && zip(left, right).allSatisfy { $0.key == $1.key && $0.value.isEquivalent(to: $1.value) }
        case (.integer, .double), (.double, .integer): return doubleValue == other.doubleValue
        default: return self == other
        }
    }
}
