/// The fields of a Protocol Buffers message, and the JSON that represents each.
///
/// Shapes nest but are never recursive, so the depth of a message is bounded by its shape.
struct MessageShape: Sendable {
    /// The encoding of a field.
    ///
    /// Kubernetes writes a field that Go stores by value even if it is empty, and omits it from JSON in that
    /// case. A field that Go stores by pointer is written only if it is set, possibly to zero. The `optional`
    /// cases are of the second sort.
    indirect enum Value: Sendable {
        case string
        case optionalString
        case integer
        case optionalInteger
        case optionalBoolean
        /// Bytes, which JSON contains in base64.
        case data
        /// A time with a precision of seconds (`metav1.Time`).
        case time
        /// A time with a precision of microseconds (`metav1.MicroTime`).
        case microTime
        /// A number or a string, depending on the first field (`intstr.IntOrString`).
        case integerOrString
        /// A JSON document as bytes (`metav1.FieldsV1`).
        case json
        case message(MessageShape)
        /// A message that contains only a list of strings, which is all that appears in JSON.
        case items
        case list(Value)
        /// A map with string keys.
        case map(Value)
    }

    struct Field: Sendable {
        var name: String
        var value: Value
    }

    var fields: [UInt64: Field]

    init(_ fields: [UInt64: (String, Value)]) {
        self.fields = fields.mapValues { Field(name: $0.0, value: $0.1) }
    }
}
