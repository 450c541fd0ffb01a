/// Responses other than single objects: lists, metadata alone, and failures. The field numbers are those of `metav1`.
extension MessageShape {
    /// Returns the shape of a response, or `nil` for a kind that is only available as JSON.
    static func response(apiVersion: String, kind: String) -> MessageShape? {
        switch "\(apiVersion) \(kind)" {
        case "v1 Status": return status
        case "meta.k8s.io/v1 PartialObjectMetadata": return MessageShape([1: ("metadata", .message(objectMeta))])
        case _ where kind.hasSuffix("List"):
            return response(apiVersion: apiVersion, kind: String(kind.dropLast("List".count))).map { item in
                MessageShape([1: ("metadata", .message(listMeta)), 2: ("items", .list(.message(item)))])
            }
        default: return shape(apiVersion: apiVersion, kind: kind)
        }
    }

    private static let listMeta = MessageShape([
        1: ("selfLink", .string), 2: ("resourceVersion", .string), 3: ("continue", .string),
        4: ("remainingItemCount", .optionalInteger),
    ])

    private static let status = MessageShape([
        1: ("metadata", .message(listMeta)), 2: ("status", .string), 3: ("message", .string), 4: ("reason", .string),
        5: ("details", .message(details)), 6: ("code", .integer),
    ])

    private static let details = MessageShape([
        1: ("name", .string), 2: ("group", .string), 3: ("kind", .string), 4: ("causes", .list(.message(cause))),
        5: ("retryAfterSeconds", .integer), 6: ("uid", .string),
    ])

    private static let cause = MessageShape([1: ("reason", .string), 2: ("message", .string), 3: ("field", .string)])
}
