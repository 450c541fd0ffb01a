/// The name server at which a site updates the name of its API endpoint (RFC 2136): `spec.network.dynamicDNS`.
public struct DynamicDNS: NestedObject {
    public final class Fields: Sendable {
        public let server = Field<String>("server", "The IP address or name of the zone's primary server.", .required)
        public let port = Field<Int>("port", "The server's TCP port.", default: 53, .range(1...65535))
        public let zone = Field<String>("zone", "The zone that contains the name, such as edge.example.com.", .required)
        public let ttlSeconds = Field<Int>(
            "ttlSeconds", "How long clients may keep using the address of a host that is down.", default: 30,
            .range(1...3600))
        public let keyFrom = Field<SecretName?>(
            "keyFrom",
            "A Secret with the TSIG key: its `name`, its `secret` in base64, and its `algorithm` unless that is "
                + "hmac-sha256. Only control-plane hosts receive it.",
            .required)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The result of the last update: `EdgeCluster.status.dynamicDNS`.
    public struct Status: NestedObject {
        public final class Fields: Sendable {
            public let addresses = Field<[String]>(
                "addresses", "The addresses that the name server has last accepted.", .count(0...100), .omitEmpty)
            public let failure = Field<String?>("failure", "Why the last update has failed.", .length(0...2048))
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }
}

extension NetworkSpec {
    /// The errors in `dynamicDNS` that its schema cannot express.
    public var dynamicDNSProblems: [FieldError] {
        guard let dns = self.dynamicDNS else { return [] }
        let endpoint = self.controlPlaneEndpoint ?? APIEndpoint()
        let name = endpoint.host ?? ""
        var problems: [FieldError] = []
        func reject(_ field: String, _ value: JSONValue, _ detail: String) {
            problems.append(.invalid("spec.network.\(field)", value, detail))
        }
        if IPAddress(dns.server) == nil, !Self.isName(dns.server) {
            reject(
                "dynamicDNS.server", .string(dns.server), "must be an IP address or a lower-case name, without a port")
        }
        if !Self.isName(dns.zone) {
            reject("dynamicDNS.zone", .string(dns.zone), "must be a lower-case name, without a final dot")
        } else if !Self.isName(name) || !".\(name)".hasSuffix(".\(dns.zone)") {
            reject("controlPlaneEndpoint.host", .string(name), "must be a name in dynamicDNS.zone, \(dns.zone)")
        }
        if endpoint.port != Defaults.apiServerPort {
            let detail = "must be \(Defaults.apiServerPort) with dynamicDNS: clients connect to the hosts directly"
            reject("controlPlaneEndpoint.port", JSONValue(endpoint.port), detail)
        }
        return problems
    }

    private static func isName(_ text: String) -> Bool {
        text.utf8.count <= 253 && IPAddress(text) == nil
            && text.split(separator: ".", omittingEmptySubsequences: false).allSatisfy {
                $0.wholeMatch(of: /[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?/) != nil
            }
    }
}
