/// An entry of `parameters` of a bond or a bridge: its name in netplan, and its name in systemd.netdev(5).
public struct NetworkParameter: Sendable {
    public let key: String
    /// The key in the section `[Bond]` or `[Bridge]`.
    public let setting: String
    /// The unit of a time that is only a number.
    public let unit: String
    /// The modes of a bond in which the parameter has an effect; empty for all.
    let modes: [SiteInterface.BondMode]
    let schema: Schema
    /// The seconds that the kernel allows for a timer of STP.
    private(set) var seconds: ClosedRange<Int>?
    /// Another spelling of the key that netplan reads.
    private(set) var alias: String?

    private init(
        _ key: String, _ setting: String, _ schema: Schema, unit: String = "", modes: [SiteInterface.BondMode] = []
    ) {
        self.key = key
        self.setting = setting
        self.unit = unit
        self.modes = modes
        var schema = schema
        // User data is checked with this schema alone, without the bounds that every kind gets.
        if schema.type == .integer || schema.type == .intOrString { schema.minimum = schema.minimum ?? 0 }
        self.schema = schema
    }

    private static func time(
        _ key: String, _ setting: String, unit: String, _ description: String, seconds: ClosedRange<Int>? = nil
    ) -> Self {
        let schema = Schema(.intOrString, "\(description) A number is in \(unit == "s" ? "seconds" : "milliseconds").")
        var parameter = Self(key, setting, schema, unit: unit)
        parameter.seconds = seconds
        return parameter
    }

    private func alsoSpelled(_ alias: String) -> Self {
        var parameter = self
        parameter.alias = alias
        return parameter
    }

    /// The schema for each spelling.
    var schemas: [(String, Schema)] {
        guard let alias else { return [(key, schema)] }
        var other = schema
        other.description = "Another spelling of `\(key)`."
        return [(key, schema), (alias, FieldSchema(alias, schema: other, .needs(.netplanKeys)).schema)]
    }

    /// Returns the parameter's value in either spelling.
    public func value(in device: NetworkDevice) -> JSONValue? {
        device.parameters?[key] ?? alias.flatMap { device.parameters?[$0] }
    }

    /// Whether the kernel reads the parameter in the device's mode.
    public func hasEffect(on device: NetworkDevice) -> Bool {
        let mode = device.parameters?["mode"].flatMap(SiteInterface.BondMode.decodeField) ?? .roundRobin
        return modes.isEmpty || modes.contains(mode)
    }

    /// Parses a time, which is in this parameter's unit unless it has one.
    func time(of value: JSONValue) -> Duration? {
        let text = value.stringValue ?? value.encodedText
        return Duration(goNotation: text.hasSuffix("s") ? text : text + unit)
    }

    private static let withPrimary: [SiteInterface.BondMode] = [.activeBackup, .transmitBalancing, .adaptiveBalancing]

    static let ofBonds: [Self] = [
        Self(
            "mode", "Mode",
            .string(
                "How the ports share the traffic. The default is balance-rr.",
                oneOf: SiteInterface.BondMode.allCases.map(\.rawValue))),
        Self(
            "lacp-rate", "LACPTransmitRate",
            .string(
                "Whether the switch sends LACP packets every 30 seconds or every second.", oneOf: ["slow", "fast"]),
            modes: [.lacp]),
        Self(
            "transmit-hash-policy", "TransmitHashPolicy",
            .string(
                "Which headers of a packet choose its port.",
                oneOf: ["layer2", "layer2+3", "layer3+4", "encap2+3", "encap3+4"]),
            modes: [.lacp, .xor, .transmitBalancing, .adaptiveBalancing]),
        Self(
            "ad-select", "AdSelect", .string("Which aggregator is used.", oneOf: ["stable", "bandwidth", "count"]),
            modes: [.lacp]),
        Self("min-links", "MinLinks", .integer("How many ports need a link for the bond to have one."), modes: [.lacp]),
        time("mii-monitor-interval", "MIIMonitorSec", unit: "ms", "How often links are checked; by default 100ms."),
        time("up-delay", "UpDelaySec", unit: "ms", "How long a port needs a link before it is used."),
        time("down-delay", "DownDelaySec", unit: "ms", "How long a port is used after it has lost its link."),
        // It is a setting of the port.
        Self("primary", "", .string("The ID of the port that is used whenever it has a link."), modes: withPrimary),
        Self(
            "primary-reselect-policy", "PrimaryReselectPolicy",
            .string("When the bond returns to that port.", oneOf: ["always", "better", "failure"]), modes: withPrimary),
        Self(
            "fail-over-mac-policy", "FailOverMACPolicy",
            .string("Which MAC addresses the ports have.", oneOf: ["none", "active", "follow"]),
            modes: [.activeBackup]),
        Self(
            "gratuitous-arp", "GratuitousARP", .integer("How often a change of the port is announced.", 1...255),
            modes: [.activeBackup]
        ).alsoSpelled("gratuitious-arp"),
    ]

    static let ofBridges: [Self] = [
        Self(
            "stp", "STP",
            .boolean("Whether to use the Spanning Tree Protocol. With `parameters`, the default is yes.")),
        Self("priority", "Priority", .integer("The bridge with the lowest priority is the tree's root.", 0...65535)),
        time(
            "forward-delay", "ForwardDelaySec", unit: "s", "How long a port listens, and then learns, with STP.",
            seconds: 2...30),
        time("hello-time", "HelloTimeSec", unit: "s", "The interval of STP's hello packets.", seconds: 1...10),
        time("max-age", "MaxAgeSec", unit: "s", "How long a hello packet is valid.", seconds: 6...40),
        time("ageing-time", "AgeingTimeSec", unit: "s", "How long the bridge remembers a MAC address.")
            .alsoSpelled("aging-time"),
    ]
}
