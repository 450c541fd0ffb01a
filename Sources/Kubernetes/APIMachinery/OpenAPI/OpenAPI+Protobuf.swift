public import CorbelAPI

/// OpenAPI 2 as Protocol Buffers, the only format in which kubectl and Argo CD request it. The field numbers are
/// those of the message `openapi.v2.Document`. Fields that Corbel's documents never contain are omitted.
///
/// Source: `OpenAPIv2.proto` of google/gnostic.
extension OpenAPI {
    /// - Parameter document: A document made by ``version2(of:)``.
    public static func protobuf(_ document: JSONValue) -> [UInt8] {
        var writer = WireWriter()
        writer.write(1, document["swagger"]?.stringValue)
        writer.write(2) { info in
            info.write(1, document["info", "title"]?.stringValue)
            info.write(2, document["info", "version"]?.stringValue)
        }
        writer.write(8) { paths in
            for (path, item) in document["paths"]?.objectValue ?? [:] {
                paths.write(2) { $0.writeNamed(path) { $0.writePathItem(item) } }
            }
        }
        writer.write(9) { $0.writeNamedSchemas(document["definitions"]) }
        return writer.bytes
    }
}

extension WireWriter {
    /// Writes an entry of a map.
    fileprivate mutating func writeNamed(_ name: String, _ value: (inout WireWriter) -> Void) {
        write(1, name)
        write(2, value)
    }

    /// Writes a value of any type, which the message contains as YAML. JSON is YAML too.
    private mutating func writeAny(_ value: JSONValue) { write(2, value.encodedText) }

    private mutating func writeExtensions(_ number: UInt64, of json: JSONValue) {
        for (name, value) in json.objectValue ?? [:] where name.hasPrefix("x-") {
            write(number) { $0.writeNamed(name) { $0.writeAny(value) } }
        }
    }

    // MARK: Operations

    fileprivate mutating func writePathItem(_ item: JSONValue) {
        let methods: [(UInt64, String)] = [(2, "get"), (3, "put"), (4, "post"), (5, "delete"), (8, "patch")]
        for (number, method) in methods {
            if let operation = item[method] { write(number) { $0.writeOperation(operation) } }
        }
        writeParameters(9, item["parameters"])
    }

    private mutating func writeOperation(_ operation: JSONValue) {
        write(1, operation["tags"]?.stringList ?? [])
        write(3, operation["description"]?.stringValue)
        write(5, operation["operationId"]?.stringValue)
        write(6, operation["produces"]?.stringList ?? [])
        write(7, operation["consumes"]?.stringList ?? [])
        writeParameters(8, operation["parameters"])
        write(9) { responses in
            for (code, response) in operation["responses"]?.objectValue ?? [:] {
                responses.write(1) { $0.writeNamed(code) { $0.write(1) { $0.writeResponse(response) } } }
            }
        }
        writeExtensions(13, of: operation)
    }

    private mutating func writeResponse(_ response: JSONValue) {
        write(1, response["description"]?.stringValue)
        if let schema = response["schema"] { write(2) { $0.write(1) { $0.writeSchema(schema) } } }
    }

    private mutating func writeParameters(_ number: UInt64, _ parameters: JSONValue?) {
        for parameter in parameters?.arrayValue ?? [] {
            write(number) { item in
                item.write(1) { choice in
                    switch parameter["in"]?.stringValue {
                    case "body": choice.write(1) { $0.writeBodyParameter(parameter) }
                    case "query": choice.write(2) { $0.write(3) { $0.writeQueryParameter(parameter) } }
                    default: choice.write(2) { $0.write(4) { $0.writePathParameter(parameter) } }
                    }
                }
            }
        }
    }

    private mutating func writeBodyParameter(_ parameter: JSONValue) {
        write(1, parameter["description"]?.stringValue)
        write(2, parameter["name"]?.stringValue)
        write(3, parameter["in"]?.stringValue)
        write(4, parameter["required"]?.boolValue)
        write(5) { $0.writeSchema(parameter["schema"] ?? [:]) }
    }

    private mutating func writeQueryParameter(_ parameter: JSONValue) {
        writePlace(of: parameter)
        write(6, parameter["type"]?.stringValue)
        for value in parameter["enum"]?.arrayValue ?? [] { write(21) { $0.writeAny(value) } }
    }

    private mutating func writePathParameter(_ parameter: JSONValue) {
        writePlace(of: parameter)
        write(5, parameter["type"]?.stringValue)
    }

    private mutating func writePlace(of parameter: JSONValue) {
        write(1, parameter["required"]?.boolValue)
        write(2, parameter["in"]?.stringValue)
        write(3, parameter["description"]?.stringValue)
        write(4, parameter["name"]?.stringValue)
    }

    // MARK: Schemas

    fileprivate mutating func writeNamedSchemas(_ schemas: JSONValue?) {
        for (name, schema) in schemas?.objectValue ?? [:] {
            write(1) { $0.writeNamed(name) { $0.writeSchema(schema) } }
        }
    }

    private mutating func writeSchema(_ schema: JSONValue) {
        write(1, schema["$ref"]?.stringValue)
        write(2, schema["format"]?.stringValue)
        write(4, schema["description"]?.stringValue)
        write(7, schema["maximum"]?.doubleValue)
        write(9, schema["minimum"]?.doubleValue)
        write(11, schema["maxLength"]?.intValue)
        write(12, schema["minLength"]?.intValue)
        write(13, schema["pattern"]?.stringValue)
        write(14, schema["maxItems"]?.intValue)
        write(15, schema["minItems"]?.intValue)
        write(19, schema["required"]?.stringList ?? [])
        for value in schema["enum"]?.arrayValue ?? [] { write(20) { $0.writeAny(value) } }
        if let values = schema["additionalProperties"] { write(21) { $0.write(1) { $0.writeSchema(values) } } }
        if let type = schema["type"]?.stringValue { write(22) { $0.write(1, type) } }
        if let items = schema["items"] { write(23) { $0.write(1) { $0.writeSchema(items) } } }
        if let properties = schema["properties"] { write(25) { $0.writeNamedSchemas(properties) } }
        writeExtensions(31, of: schema)
    }
}
