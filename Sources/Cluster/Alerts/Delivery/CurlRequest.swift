public import CorbelAPI

/// One transfer to a receiver or to Prometheus, as the input of `curl` (see docs/decisions/alerts.md).
public struct CurlRequest: Sendable {
    private typealias Option = (name: String, value: String)

    /// The name or the address in the receiver's URL.
    public let host: String
    public let body: [UInt8]
    private let isMail: Bool
    /// Whether curl prints the body of the response before its status code.
    private var readsResponse = false
    private let options: [Option]

    /// - Parameters:
    ///   - notifications: One, or for Alertmanager any number but none.
    ///   - secret: The receiver's Secret, if it names one.
    /// - Throws: ``DeliveryError`` if the Secret has nothing that the receiver can use.
    public init(
        _ notifications: [OutgoingNotification], to receiver: AlertReceiver, secret: Secret?, now: Timestamp
    )
        throws
    {
        let first = notifications[0]
        let credentials = try secret.map { try Self.entries(of: $0, for: receiver.channel) } ?? [:]
        let base = receiver.url.hasSuffix("/") ? String(receiver.url.dropLast()) : receiver.url
        let json: Option = ("header", "Content-Type: application/json")
        var options = Self.authentication(credentials)
        switch receiver.channel {
        case .webhook:
            let url = credentials["path"].map { "\(base)/\($0.drop { $0 == "/" })" } ?? receiver.url
            options += [("url", url), json, ("header", "Idempotency-Key: \(first.id)")]
            body = first.webhookBody.encoded
        case .alertmanager:
            options += [("url", base + "/api/v2/alerts"), json]
            body = JSONValue.array(notifications.flatMap { $0.alertmanagerAlerts(now: now) }).encoded
        case .email:
            let sender = receiver.sender ?? ""
            // The path is the name for EHLO. Without one, curl would use the name of the file.
            let path = base.split(separator: "/").count > 2 ? "" : "/\(sender.split(separator: "@").last ?? "")"
            options += [("url", base + path), ("mail-from", sender)]
            for recipient in receiver.recipients { options.append(("mail-rcpt", recipient)) }
            body = Array(first.mail(from: sender, to: receiver.recipients).utf8)
        }
        self.options = options
        isMail = receiver.channel == .email
        host = try Self.host(of: receiver.url)
    }

    /// Creates the request that evaluates a rollout's query.
    ///
    /// - Throws: ``DeliveryError`` if the Secret has no credentials.
    public init(_ query: HaltQuery, secret: Secret?) throws {
        // Prometheus takes the same credentials as Alertmanager.
        let credentials = try secret.map { try Self.entries(of: $0, for: .alertmanager) } ?? [:]
        let url: Option = ("url", query.url + (query.url.hasSuffix("/") ? "" : "/") + "api/v1/query")
        let encoded: [String] = query.query.utf8.map { ($0 < 16 ? "%0" : "%") + String($0, radix: 16) }
        options = Self.authentication(credentials) + [url]
        body = Array("query=\(encoded.joined())".utf8)
        host = try Self.host(of: query.url)
        isMail = false
        readsResponse = true
    }

    private static func host(of url: String) throws -> String {
        guard let host = ServerURL(url)?.host else { throw DeliveryError("its URL is not valid; correct the URL") }
        return host
    }

    /// Returns the text for `curl --config -`, which keeps credentials out of the arguments.
    ///
    /// - Parameter address: Where curl connects, whatever the host's name resolves to by then.
    /// - Throws: ``DeliveryError`` if a value has a control character, with which it could add an option.
    public func configuration(address: IPAddress, bodyFile: String, caFile: String?) throws -> String {
        var all = options
        all.append(("connect-to", address.bytes.count == 4 ? "::\(address):" : "::[\(address)]:"))
        all.append(isMail ? ("upload-file", bodyFile) : ("data-binary", "@" + bodyFile))
        // Without a path of its own, curl would trust the system's CAs too.
        if let caFile { all += [("cacert", caFile), ("capath", "/dev/null")] }
        // Outside of quotes, curl takes the `=` for a separator, and then allows all other protocols too.
        all.append(("proto", "=http,https,smtp,smtps"))
        var fixed = ["no-progress-meter", "globoff", "max-time = 15", "write-out = %{response_code}"]
        if !readsResponse { fixed.append("output = /dev/null") }
        let lines = try all.map { "\($0.name) = \"\(try Self.escaped($0.value))\"" }
        return (fixed + (isMail ? ["ssl-reqd"] : []) + lines + [""]).joined(separator: "\n")
    }

    private static func escaped(_ value: String) throws -> String {
        guard value.utf8.allSatisfy({ $0 >= 0x20 }) else {
            throw DeliveryError("the spec or its Secret has a value with a control character; remove it")
        }
        return value.unicodeScalars.map { $0 == "\\" || $0 == "\"" ? "\\\($0)" : String($0) }.joined()
    }

    private static func authentication(_ credentials: [String: String]) -> [Option] {
        if let token = credentials["token"] { return [("header", "Authorization: Bearer \(token)")] }
        guard let user = credentials["username"] else { return [] }
        return [("user", "\(user):\(credentials["password"] ?? "")")]
    }

    private static func entries(of secret: Secret, for channel: AlertReceiver.Channel) throws -> [String: String] {
        let keys =
            switch channel {
            case .webhook: ["username", "token", "path"]
            case .alertmanager: ["username", "token"]
            case .email: ["username"]
            }
        var entries: [String: String] = [:]
        for key in keys + ["password"] {
            guard var bytes = secret.encodedData[key].flatMap(Base64.decode) else { continue }
            // A Secret that was made from a file usually ends with a line break.
            if bytes.last == UInt8(ascii: "\n") { bytes.removeLast() }
            entries[key] = String(repairing: bytes)
        }
        guard keys.contains(where: { entries[$0] != nil }) else {
            throw DeliveryError("the Secret \(secret.name) has none of the entries \(keys.joined(separator: ", "))")
        }
        guard entries["token"] == nil || entries["username"] == nil else {
            throw DeliveryError("the Secret \(secret.name) has both a token and a username; remove one of them")
        }
        return entries
    }
}
