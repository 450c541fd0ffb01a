public import APIServer
public import CorbelAPI

/// Who did what, from where, and with what result. A record has no bodies, neither of requests nor of responses, and
/// no credentials.
public struct AuditRecord: Sendable {
    /// The maximum encoded size of a client's string, in bytes.
    private static let textLimit = 512

    /// Whether the record is about a denied request.
    var isDenial: Bool { [401, 403].contains(json["code"]?.intValue) }

    public var json: JSONValue

    /// Creates the record of a request and the status code of its response.
    ///
    /// - Parameters:
    ///   - name: The name of the resulting object, if the path has none.
    ///   - reason: Kubernetes' reason for a failure, such as `Forbidden`.
    public init(_ request: APIRequest, code: Int, reason: String = "", name: String = "", at time: Timestamp) {
        let info = RequestInfo(request)
        json = [
            "code": JSONValue(code), "event": "request",
            "path": .string(Self.truncate(request.path, 4 * Self.textLimit)),
            "source": .string(request.source), "time": .string(time.rfc3339Micro), "user": Self.user(request.user),
            "userAgent": .string(Self.truncate(request.userAgent)), "verb": .string(Self.truncate(info.verb)),
        ]
        if let impersonation = request.impersonation {
            json["impersonated"] = Self.user(
                UserInfo(name: impersonation.user, groups: impersonation.groups, uid: impersonation.uid))
        }
        if !info.resource.isEmpty {
            json["object"] = Self.object(info, name: name)
            if request.query.contains(where: { $0.name == "dryRun" && !$0.value.isEmpty }) { json["dryRun"] = true }
        }
        if !reason.isEmpty { json["reason"] = .string(reason) }
    }

    /// Creates the record of an event that concerns the audit log itself.
    init(event: String, at time: Timestamp, _ details: JSONValue = [:]) {
        json = ["event": .string(event), "time": .string(time.rfc3339Micro)]
        for (key, value) in details.objectValue ?? [:] { json[key] = value }
    }

    /// Truncates a string, if necessary within a character, since a letter may have any number of combining marks. A
    /// control character takes up six bytes of a line.
    private static func truncate(_ text: String, _ limit: Int = textLimit) -> String {
        var room = limit
        let end = text.utf8.firstIndex { byte in
            room -= byte < 0x20 ? 6 : byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") ? 2 : 1
            return room < 0
        }
        return end.map { String(repairing: text.utf8[..<$0]) } ?? text
    }

    private static func user(_ user: UserInfo) -> JSONValue {
        var json: JSONValue = [
            "groups": JSONValue(user.groups.prefix(64).map { truncate($0) }), "name": .string(truncate(user.name)),
        ]
        if !user.uid.isEmpty { json["uid"] = .string(truncate(user.uid)) }
        let credential = user.extra["authentication.kubernetes.io/credential-id"]?.first
        if let credential { json["credential"] = .string(truncate(credential)) }
        return json
    }

    private static func object(_ info: RequestInfo, name: String) -> JSONValue {
        let fields = [
            ("group", info.group), ("name", info.name.isEmpty ? name : info.name), ("namespace", info.namespace),
            ("resource", info.resource), ("subresource", info.subresource), ("version", info.version),
        ]
        return .object(
            JSONObject(fields.filter { !$0.1.isEmpty }.map { ($0.0, .string(truncate($0.1))) }) { first, _ in first })
    }
}
