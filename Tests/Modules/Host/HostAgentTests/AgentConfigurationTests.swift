import CorbelAPI
import Effects
import HostStorage
import Testing

@Suite("The agent's configuration")
struct AgentConfigurationTests {
    private static let valid: JSONValue = [
        "name": "host-1", "address": "192.0.2.11", "dataDirectory": "/var/lib/corbel",
        "hub": ["url": "https://hub.example:7443", "caFile": "/var/lib/corbel/hub-ca.pem"],
        "logLevel": "debug", "host": ["bootVariables": "/boot/variables"],
    ]

    @Test("Omitted fields have defaults")
    func appliesDefaults() throws {
        let configuration = try AgentConfiguration(json: Self.valid)
        #expect(configuration.name == "host-1" && configuration.namespace == "default")
        #expect(configuration.tokenFile == nil && configuration.healthInterval == .seconds(5))
        #expect(configuration.acceptsConnections)
    }

    @Test(
        "An error names the invalid field",
        arguments: [
            (["name"], "Host 1"), (["address"], "nonsense!"), (["address"], "host-1.example"), (["namespace"], "A/b"),
            (["settleSeconds"], -1), (["trialSeconds"], "1m"),
            (["healthSeconds"], 0), (["balancerPort"], 70_000), (["hub", "url"], "http://hub"),
            (["hub", "connections"], "no"),
        ] as [([String], JSONValue)])
    func namesInvalidField(path: [String], value: JSONValue) throws {
        var json = Self.valid
        json[path: path] = value
        let error = #expect(throws: StatusError.self) { try AgentConfiguration(json: json) }
        #expect(error?.causes.map(\.field) == [path.joined(separator: ".")], "\(error?.message ?? "")")
    }

    @Test("Unknown fields are reported but accepted, since an older agent may read a newer configuration")
    func reportsUnknownFields() throws {
        var json = Self.valid
        json["tokenfile"] = "/token"
        json["hub", "ca"] = "x"
        #expect(try AgentConfiguration(json: json).unknownFields.map(\.field) == ["tokenfile", "hub.ca"])
    }

    @Test("All missing fields are reported at once")
    func reportsAllMissingFields() {
        let error = #expect(throws: StatusError.self) {
            try AgentConfiguration(json: ["name": "host-1", "hub": ["url": "https://hub"]])
        }
        #expect(
            Set(error?.causes.map(\.field) ?? []) == [
                "address", "dataDirectory", "hub.caFile",
            ])
    }
}
