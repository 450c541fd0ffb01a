import APIMachinery
import APIServer
import CorbelAPI
import TestSupport

extension ResourceDefinition {
    /// The start of the paths of the kind, such as `/apis/corbel.dev/v1alpha1`.
    var root: String { group.isEmpty ? "/api/\(version)" : "/apis/\(groupVersion)" }
}

/// Generates random requests. Most address something that exists, and most contain something unexpected.
struct RequestGenerator {
    private var rng: SeededGenerator
    private var objects: ObjectGenerator
    private let definition: ResourceDefinition

    init(_ rng: SeededGenerator, _ registry: ResourceRegistry) {
        var rng = rng
        definition = rng.element(of: registry.definitions + registry.reviews)
        objects = ObjectGenerator(rng: SeededGenerator(seed: rng.next()), definition: definition)
        self.rng = rng
    }

    mutating func request() -> APIRequest {
        let method = rng.element(of: [
            "GET", "GET", "POST", "POST", "PUT", "PATCH", "PATCH", "DELETE", "HEAD", "BREW",
        ])
        var request = APIRequest(method: method, path: path(isCollection: method == "POST"), user: Server.admin)
        request.query = query()
        request.accept = rng.happens(onceIn: 2) ? "application/json" : accept()
        (request.contentType, request.body) = method == "PATCH" ? patch() : body()
        if rng.happens(onceIn: 8) { request.contentType = rng.text() }
        if rng.happens(onceIn: 6) { request.body = damaged(request.body) }
        return request
    }

    // MARK: Path and query

    private mutating func path(isCollection: Bool) -> String {
        var segments = definition.root.split(separator: "/").map(String.init)
        if definition.isNamespaced { segments += ["namespaces", "default"] }
        segments.append(definition.plural)
        if !isCollection || rng.happens(onceIn: 8) { segments.append(rng.element(of: ObjectGenerator.names)) }
        if rng.happens(onceIn: 5) {
            segments.append(rng.element(of: ["status", "scale", "approval", "finalize", "eviction", rng.text()]))
        }
        if rng.happens(onceIn: 10) {
            let index = Int.random(in: segments.indices, using: &rng)
            segments[index] = rng.element(of: ["", "..", "openapi", "v2", "apis", rng.text()])
        }
        return "/" + segments.joined(separator: "/")
    }

    private mutating func query() -> [(name: String, value: String)] {
        var query: [(name: String, value: String)] = []
        while rng.happens(onceIn: 2) {
            let (name, values) = rng.element(of: Self.parameters)
            let value = rng.happens(onceIn: 6) ? rng.text() : rng.element(of: values)
            query.append((name, value))
        }
        if rng.happens(onceIn: 8) { query.append(("labelSelector", selector())) }
        if rng.happens(onceIn: 8) { query.append(("fieldSelector", selector())) }
        return query
    }

    private static let parameters: [(String, [String])] = [
        ("watch", ["true", "", "0"]), ("limit", ["1", "0", "-1", "9223372036854775807"]),
        ("resourceVersion", ["0", "1", "7", "99999", "-1"]), ("resourceVersionMatch", ["Exact", "NotOlderThan"]),
        ("continue", ["YQ==", "eyJ2IjoiY29yYmVsLzEiLCJydiI6MSwiYWZ0ZXIiOiIvIn0="]), ("timeoutSeconds", ["1", "x"]),
        ("sendInitialEvents", ["true", "false"]), ("allowWatchBookmarks", ["true"]), ("dryRun", ["All", "Some"]),
        ("fieldManager", ["one", "two"]), ("fieldValidation", ["Strict", "Warn", "Ignore"]), ("force", ["true"]),
        ("pretty", ["true"]), ("propagationPolicy", ["Orphan", "Foreground"]), ("gracePeriodSeconds", ["0", "-1"]),
        ("includeObject", ["None", "Object"]), ("timeout", ["1s", "soon"]), ("orphanDependents", ["true"]),
    ]

    /// Returns tokens of label and field selectors, in random order.
    private mutating func selector() -> String {
        let words = [
            "on", "metadata.name", "a", "=", "==", "!=", "!", " in ", " notin ", "(", ")", ",", "\\", rng.text(),
        ]
        return (0..<Int.random(in: 0...9, using: &rng)).map { _ in rng.element(of: words) }.joined()
    }

    private mutating func accept() -> String {
        let parts = [
            "application/json", "application/vnd.kubernetes.protobuf", "*/*", "text/html", ";as=Table", ";v=v1", ";=",
            ";g=meta.k8s.io", ";as=PartialObjectMetadata", ",", ", ", ";as=APIGroupDiscoveryList", rng.text(),
        ]
        return (0..<Int.random(in: 0...7, using: &rng)).map { _ in rng.element(of: parts) }.joined()
    }

    // MARK: Body

    private mutating func body() -> (type: String, bytes: [UInt8]) {
        let object = objects.object()
        if definition.isBuiltIn, rng.happens(onceIn: 3), let bytes = try? ProtobufBody.encode(object) {
            return (ProtobufBody.mediaType, bytes)
        }
        return ("application/json", object.encoded)
    }

    private mutating func patch() -> (type: String, bytes: [UInt8]) {
        let type = rng.element(of: PatchType.allCases)
        var patch = type == .json ? operations() : objects.object()
        if type == .strategicMerge, rng.happens(onceIn: 2) {
            let directives = [
                "$patch", "$retainKeys", "$setElementOrder/finalizers", "$deleteFromPrimitiveList/finalizers",
            ]
            let values: [JSONValue] = ["delete", "replace", ["name"], [], rng.json(depth: 2)]
            patch["metadata", rng.element(of: directives)] = rng.element(of: values)
        }
        return (type.rawValue, patch.encoded)
    }

    private mutating func operations() -> JSONValue {
        let paths = [
            "", "/", "/metadata", "/metadata/labels/on", "/metadata/finalizers/-", "/spec", "/data/a", "/~2", "/x/0",
        ]
        return .array(
            (0..<Int.random(in: 0...5, using: &rng)).map { _ in
                var operation: JSONValue = ["value": rng.json(depth: 2)]
                operation["op"] = .string(
                    rng.element(of: ["add", "remove", "replace", "move", "copy", "test", "grow"]))
                operation["path"] = .string(rng.element(of: paths))
                operation["from"] = .string(rng.element(of: paths))
                return operation
            })
    }

    /// Returns the bytes with some removed, duplicated or replaced.
    private mutating func damaged(_ bytes: [UInt8]) -> [UInt8] {
        guard !bytes.isEmpty else { return rng.bytes(upTo: 20) }
        var result = bytes
        let start = Int.random(in: bytes.indices, using: &rng)
        let end = min(bytes.count, start + Int.random(in: 1...9, using: &rng))
        switch Int.random(in: 0..<4, using: &rng) {
        case 0: result.removeSubrange(start..<end)
        case 1: result.insert(contentsOf: bytes[start..<end], at: start)
        case 2: result.replaceSubrange(start..<end, with: rng.bytes(upTo: 9))
        default: result.removeSubrange(start...)
        }
        return result
    }
}
