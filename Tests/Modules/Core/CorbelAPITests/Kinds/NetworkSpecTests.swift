import CorbelAPI
import Testing

@Suite("The network of a cluster")
struct NetworkSpecTests {
    @Test(
        "A dynamic name is in its zone, and its server is a name or an address",
        arguments: [
            ("dynamicDNS.server", "2001:db8::53", true), ("dynamicDNS.server", "ns.example.com", true),
            ("dynamicDNS.server", "192.0.2.53:53", false), ("dynamicDNS.server", "ns\nsend", false),
            ("dynamicDNS.zone", "api.edge.test", true), ("dynamicDNS.zone", "edge.test.", false),
            ("controlPlaneEndpoint.host", "api.hedge.test", false), ("controlPlaneEndpoint.host", "192.0.2.1", false),
            ("controlPlaneEndpoint.port", 443, false),
        ] as [(String, JSONValue, Bool)])
    func validatesDynamicDNS(field: String, value: JSONValue, isValid: Bool) {
        var json: JSONValue = [
            "controlPlaneEndpoint": ["host": "api.edge.test"],
            "dynamicDNS": ["server": "192.0.2.53", "zone": "edge.test"],
        ]
        json[path: field.split(separator: ".").map { String($0) }] = value
        #expect(NetworkSpec(json: json).dynamicDNSProblems.map(\.field) == (isValid ? [] : ["spec.network.\(field)"]))
    }
}
