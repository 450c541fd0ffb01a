import CorbelAPI

/// The last renewal task that a host was given, as recorded in `Annotation.certificateRenewal`.
struct RenewalAttempt {
    /// The number of the attempt at the same renewal, from 1.
    var number: Int
    var at: Timestamp
    /// When the host's first certificate was due to expire, in RFC 3339.
    var expires: String
    /// When a user requested the renewal, in RFC 3339; `nil` for an automatic renewal.
    var request: String?

    init(after last: RenewalAttempt?, for host: CertificateRenewal.Host, at now: Timestamp) {
        expires = host.certificate.expires.rfc3339
        request = host.request?.rfc3339
        at = now
        number = 1
        guard let last, last.request == request, last.expires == expires || last.isRecent(at: now) else { return }
        number = last.number + 1
    }

    /// Whether another attempt now continues the same series.
    private func isRecent(at now: Timestamp) -> Bool { now - at < .seconds(2 * 86_400) && at <= now }

    init?(text: String) {
        guard let json = try? JSONValue(parsing: Array(text.utf8)), let expires = json["expires"]?.stringValue,
            let at = json["at"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        else { return nil }
        self.expires = expires
        self.at = at
        number = json["attempt"].flatMap { RetriedTask.number($0.encodedText) } ?? 1
        request = json["request"]?.stringValue
    }

    var json: JSONValue {
        var json: JSONValue = [
            "attempt": JSONValue(number), "at": .string(at.rfc3339), "expires": .string(expires),
        ]
        json["request"] = request.map { .string($0) }
        return json
    }

    /// A task ID must be unique, so each attempt has its own.
    var id: String { "\(at.rfc3339)-\(number)" }
}
