/// The Kubernetes certificate on a host that expires first.
public struct HostCertificates: Sendable, Hashable {
    public var expires: Timestamp
    /// The name of the certificate, such as `apiserver` or `etcd/peer`.
    public var name: String
    /// Why the host could not renew it on its own; empty if it did not have to.
    public var message: String

    public init(expires: Timestamp, name: String, message: String = "") {
        self.expires = expires
        self.name = name
        self.message = message
    }

    public init?(json: JSONValue) {
        guard let expires = json["expires"]?.stringValue.flatMap(Timestamp.init(rfc3339:)) else { return nil }
        self.init(
            expires: expires, name: json["name"]?.stringValue ?? "", message: json["message"]?.stringValue ?? "")
    }

    public var json: JSONValue {
        var json: JSONValue = ["expires": .string(expires.rfc3339), "name": .string(name)]
        if !message.isEmpty { json["message"] = .string(message) }
        return json
    }

    /// Whether the certificate expires within this time, or has already expired.
    public func ends(within time: Duration, of now: Timestamp) -> Bool { expires <= now + time }
}

/// The certificate that expires first on any host of a cluster, and the name of that host.
public struct ExpiringCertificate: Sendable, Hashable {
    public var host: String
    public var first: HostCertificates

    /// Returns `nil` if the host has not reported a certificate.
    public init?(of host: HostMachine) {
        guard let first = host.certificates else { return nil }
        self.host = host.hostName
        self.first = first
    }

    init?(json: JSONValue) {
        guard let first = HostCertificates(json: json) else { return nil }
        self.first = first
        host = json["host"]?.stringValue ?? ""
    }

    var json: JSONValue {
        var json: JSONValue = ["host": .string(host)]
        for (key, value) in first.json.objectValue ?? [:] where key != "message" { json[key] = value }
        return json
    }
}

extension EdgeCluster {
    /// The Kubernetes certificate that expires first, as last observed by the plane that runs the cluster.
    public var certificates: ExpiringCertificate? {
        get { json["status", "certificates"].flatMap(ExpiringCertificate.init(json:)) }
        set { json["status", "certificates"] = newValue?.json }
    }
}
