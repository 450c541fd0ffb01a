public import CorbelAPI

/// Responses in Kubernetes' Protocol Buffers format, for clients that accept no other.
extension ProtobufBody {
    /// The media type of a watch: a stream of events, each prefixed with its length.
    public static let watchMediaType = mediaType + ";stream=watch"

    /// Whether objects of a kind can be encoded in protobuf.
    public static func supports(_ definition: ResourceDefinition) -> Bool {
        definition.isBuiltIn
            && MessageShape.shape(apiVersion: definition.groupVersion.description, kind: definition.kind) != nil
    }

    /// Encodes an object, a list, metadata alone or a `Status` in its envelope.
    ///
    /// - Throws: ``StatusError`` of reason `NotAcceptable` for a kind or a field that this format cannot represent.
    public static func encode(_ json: JSONValue) throws -> [UInt8] {
        let apiVersion = json["apiVersion"]?.stringValue ?? ""
        let kind = json["kind"]?.stringValue ?? ""
        guard let shape = MessageShape.response(apiVersion: apiVersion, kind: kind), let fields = json.objectValue
        else {
            throw StatusError(
                .notAcceptable, "\(kind) in version \"\(apiVersion)\" can only be returned as application/json")
        }
        var object = WireWriter()
        try MessageEncoder.write(fields, shape, to: &object)
        var envelope = WireWriter()
        envelope.write(1) { type in
            type.write(1, apiVersion)
            type.write(2, kind)
        }
        envelope.write(2, bytes: object.bytes)
        return prefix + envelope.bytes
    }

    /// Encodes an event of a watch, `{"type": …, "object": …}`, as a `metav1.WatchEvent` prefixed with its
    /// length in four bytes.
    ///
    /// - Throws: The same errors as ``encode(_:)``.
    public static func encodeEvent(_ event: JSONValue) throws -> [UInt8] {
        let object = try encode(event["object"] ?? [:])
        var message = WireWriter()
        message.write(1, event["type"]?.stringValue)
        message.write(2) { $0.write(1, bytes: object) }
        let length = UInt32(message.bytes.count)
        return [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: length >> $0) } + message.bytes
    }
}

/// Encodes JSON as messages by their shapes.
private enum MessageEncoder {
    static func write(_ object: JSONObject, _ shape: MessageShape, to writer: inout WireWriter) throws {
        for (key, value) in object where !value.isNull {
            guard let (number, field) = shape.fields.first(where: { $0.value.name == key }) else {
                // The envelope contains the type, and the type of a list implies that of its items.
                if key == "apiVersion" || key == "kind" { continue }
                throw unrepresentable(key)
            }
            switch (field.value, value) {
            case (.list(let form), .array(let elements)):
                for element in elements { try write(element, form, number, key, to: &writer) }
            case (.map(let form), .object(let entries)):
                for (name, value) in entries {
                    var entry = WireWriter()
                    entry.write(1, bytes: Array(name.utf8))
                    try write(value, form, 2, key, to: &entry)
                    writer.write(number, bytes: entry.bytes)
                }
            default: try write(value, field.value, number, key, to: &writer)
            }
        }
    }

    private static func write(
        _ value: JSONValue, _ form: MessageShape.Value, _ number: UInt64, _ name: String, to writer: inout WireWriter
    ) throws {
        switch (form, value) {
        case (.string, .string(let text)), (.optionalString, .string(let text)):
            writer.write(number, bytes: Array(text.utf8))
        case (.optionalBoolean, .bool(let flag)): writer.write(number, varint: flag ? 1 : 0)
        case (.integer, _), (.optionalInteger, _):
            guard let integer = value.intValue else { throw unrepresentable(name) }
            writer.write(number, varint: UInt64(bitPattern: Int64(integer)))
        case (.data, .string(let text)):
            guard let bytes = Base64.decode(text) else { throw unrepresentable(name) }
            writer.write(number, bytes: bytes)
        case (.time, .string(let text)), (.microTime, .string(let text)):
            guard let moment = Timestamp(rfc3339: text) else { throw unrepresentable(name) }
            writer.write(number, bytes: bytes(of: moment))
        case (.integerOrString, .integer):
            try write(["intVal": value], .message(.integerOrString), number, name, to: &writer)
        case (.integerOrString, .string):
            try write(["type": 1, "strVal": value], .message(.integerOrString), number, name, to: &writer)
        case (.json, _): writer.write(number) { $0.write(1, bytes: value.encoded) }
        case (.message(let shape), .object(let fields)):
            var message = WireWriter()
            try write(fields, shape, to: &message)
            writer.write(number, bytes: message.bytes)
        case (.items, .array(let items)): writer.write(number) { $0.write(1, items.compactMap(\.stringValue)) }
        default: throw unrepresentable(name)
        }
    }

    /// Returns the time as seconds and nanoseconds since 1970, the latter never negative.
    private static func bytes(of moment: Timestamp) -> [UInt8] {
        let (whole, rest) = moment.microseconds.quotientAndRemainder(dividingBy: 1_000_000)
        var message = WireWriter()
        message.write(1, varint: UInt64(bitPattern: rest < 0 ? whole - 1 : whole))
        message.write(2, varint: UInt64((rest < 0 ? rest + 1_000_000 : rest) * 1000))
        return message.bytes
    }

    private static func unrepresentable(_ name: String) -> StatusError {
        StatusError(.notAcceptable, "the field \(name) cannot be encoded as protobuf: request application/json instead")
    }
}
