import APIMachinery
public import CorbelAPI
import Distributions
public import HostStateMachine
import LocalUI

/// The configuration of an agent, a JSON file that is written when the agent is installed.
///
///     {"name": "host-1", "address": "127.0.1.1", "dataDirectory": "/var/lib/corbel",
///      "hub": {"url": "https://hub:7443", "caFile": "/var/lib/corbel/hub-ca.pem"},
///      "tokenFile": "/var/lib/corbel/token", "namespace": "default", "balancerPort": 6444}
public struct AgentConfiguration: Sendable, Hashable {
    /// The name of the EdgeHost, and of the Node.
    public var name: String
    /// The host's address within its site.
    public var address: String
    /// The directory of the host's identity, journal and downloads. It is shared by both slots.
    public var dataDirectory: String
    /// Whether the hub runs on the site's own hosts: `managementMode` is `local`.
    public var isLocallyManaged: Bool
    /// Empty until the host is paired with a hub.
    public var hubURL: String
    /// The PEM file with the hub's CA.
    public var caFile: String
    /// The hub that the host has followed its cluster to, which overrides that of the file.
    public var assignedHub: HubAssignment?
    /// Whether users may connect to the site's API servers through the hub.
    public var acceptsConnections: Bool
    /// The file with the registration token; `nil` for a host that was announced by hand.
    public var tokenFile: String?
    /// The namespace of a host that was announced by hand; a token names its own.
    public var namespace: String
    /// The port on 127.0.0.1 at which the host reaches its site's API servers, whichever of them are up.
    public var balancerPort: Int
    /// The port of `/metrics` on the host's address; `nil` if it is turned off.
    public var metricsPort: Int?
    /// The port of the local UI on all addresses; `nil` if it is turned off.
    public var localUIPort: Int?
    /// The time between two health checks.
    public var healthInterval: Duration
    /// The periods and limits of the host's tasks.
    public var tasks = HostStateMachine.Configuration()
    /// Fields that this version does not know. They do not keep the agent from starting: the file outlives updates of
    /// the system, and rollbacks to an older one.
    public var unknownFields: [FieldError]

    /// The fields `logLevel` and `host` are read by the agent's executable.
    private static let fields = [
        "name", "address", "dataDirectory", "hub", "tokenFile", "namespace", "balancerPort",
        "metricsPort", "healthSeconds", "settleSeconds", "trialSeconds", "logLevel", "host", "managementMode",
        "localUIPort",
    ]

    private static let defaultMetricsPort = 7446
    /// The port on 127.0.0.1 at which the host reaches a local hub, whichever hosts run that.
    public static let localHubPort = 7448
    public static let localHubURL = "https://127.0.0.1:\(localHubPort)"
    private static let hubFields = ["url", "caFile", "connections"]

    /// - Throws: `invalid`, naming every field that is wrong.
    public init(json: JSONValue) throws {
        unknownFields =
            FieldError.unknownFields(in: json, besides: Self.fields)
            + FieldError.unknownFields(in: json, at: ["hub"], besides: Self.hubFields)
        var problems: [FieldError] = []
        func text(_ path: [String], required: Bool = true) -> String {
            let field = path.joined(separator: ".")
            guard let value = json[path: path] else {
                if required { problems.append(.required(field)) }
                return ""
            }
            guard let text = value.stringValue, !text.isEmpty else {
                problems.append(.invalid(field, value, "must be a non-empty string"))
                return ""
            }
            return text
        }
        func seconds(_ field: String, default standard: Duration) -> Duration {
            guard let value = json[field] else { return standard }
            guard let number = value.doubleValue, number > 0, number <= 86_400 else {
                problems.append(.invalid(field, value, "must be a number of seconds above 0 and up to 86400"))
                return standard
            }
            return .milliseconds(Int64(number * 1000))
        }
        func name(_ field: String, required: Bool = true) -> String {
            let name = text([field], required: required)
            if !name.isEmpty { problems += Schema.name("").validate(.string(name), old: nil, at: field) }
            return name
        }
        self.name = name("name")
        address = text(["address"])
        if !address.isEmpty, IPAddress(address) == nil {
            problems.append(.invalid("address", .string(address), "must be an IP address, such as 192.0.2.11"))
        }
        dataDirectory = text(["dataDirectory"])
        isLocallyManaged = Self.isLocal(json, &problems)
        let hasHub = json["hub", "url"] != nil || json["hub", "caFile"] != nil
        hubURL = isLocallyManaged ? Self.localHubURL : text(["hub", "url"], required: hasHub)
        caFile = isLocallyManaged ? dataDirectory + "/hub-ca.pem" : text(["hub", "caFile"], required: hasHub)
        acceptsConnections = json["hub", "connections"]?.boolValue ?? true
        if let given = json["hub", "connections"], given.boolValue == nil {
            problems.append(.invalid("hub.connections", given, "must be true or false"))
        }
        let token = text(["tokenFile"], required: false)
        tokenFile = token.isEmpty ? nil : token
        let project = name("namespace", required: false)
        namespace = project.isEmpty ? "default" : project
        balancerPort = Self.port("balancerPort", in: json, from: 1, &problems) ?? NodeSpecification.defaultBalancerPort
        let metrics = Self.port("metricsPort", in: json, from: 0, &problems) ?? Self.defaultMetricsPort
        metricsPort = metrics == 0 ? nil : metrics
        let ui = Self.port("localUIPort", in: json, from: 0, &problems) ?? LocalUIServer.defaultPort
        localUIPort = ui == 0 ? nil : ui
        healthInterval = seconds("healthSeconds", default: .seconds(5))
        tasks.settlePeriod = seconds("settleSeconds", default: tasks.settlePeriod)
        tasks.trialPeriod = seconds("trialSeconds", default: tasks.trialPeriod)
        if !hubURL.isEmpty, !hubURL.hasPrefix("https://") {
            problems.append(.invalid("hub.url", .string(hubURL), "must start with https://"))
        }
        guard problems.isEmpty else {
            throw StatusError.invalid(GroupKind("", "AgentConfiguration"), self.name, problems)
        }
    }

    private static func isLocal(_ json: JSONValue, _ problems: inout [FieldError]) -> Bool {
        guard let mode = json["managementMode"], mode != "central" else { return false }
        guard mode == "local" else {
            problems.append(.notSupported("managementMode", mode, supported: ["central", "local"]))
            return false
        }
        for path in [["hub", "url"], ["hub", "caFile"], ["tokenFile"], ["namespace"]] where json[path: path] != nil {
            problems.append(.forbidden(path.joined(separator: "."), "must not be set with managementMode local"))
        }
        return true
    }

    private static func port(_ field: String, in json: JSONValue, from low: Int, _ problems: inout [FieldError]) -> Int?
    {
        guard let given = json[field] else { return nil }
        if let port = given.intValue, (low...65535).contains(port) { return port }
        problems.append(.invalid(field, given, "must be a port from \(low) to 65535"))
        return nil
    }
}
