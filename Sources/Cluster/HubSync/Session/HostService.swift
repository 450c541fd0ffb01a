public import CorbelAPI

/// What a host's agent offers to users through the hub. It needs neither Kubernetes nor another host.
public enum HostService: Sendable, Hashable {
    /// A root shell. The user sends ``TerminalInput``, and receives the terminal's output.
    case shell(user: String)
    /// Sends lines of the journal.
    case journal(JournalQuery)
    /// Sends a ``HostDiagnosis`` as JSON.
    case diagnosis
    /// Sends ``HostProcesses`` as JSON.
    case processes
    /// Starts one of the units of a ``HostDiagnosis``. Sends nothing, or why that has failed.
    case start(unit: String)
    /// Receives a ``PowerRequest`` for a neighbour, and sends `{"power": STATE}`.
    case power
    /// Receives a list of machines, and serves their installers until the connection ends.
    case install

    /// - Throws: `badRequest`, which names the parameter.
    public init(json: JSONValue) throws(StatusError) {
        let sent = SessionFormat.Service(json: json)
        switch sent.name {
        case "shell": self = .shell(user: sent.user)
        case "journal": self = .journal(try JournalQuery { json[$0]?.stringValue })
        case "diagnosis": self = .diagnosis
        case "processes": self = .processes
        case "start": self = .start(unit: sent.unit)
        case "power": self = .power
        case "install": self = .install
        default:
            throw StatusError(
                .badRequest, "the service must be shell, journal, diagnosis, processes, start, power or install")
        }
    }

    public var json: JSONValue {
        var sent = SessionFormat.Service()
        switch self {
        case .shell(let user):
            sent.name = "shell"
            sent.user = user
        case .journal(let query):
            sent.name = "journal"
            for (name, value) in query.parameters { sent.json[name] = .string(value) }
        case .diagnosis: sent.name = "diagnosis"
        case .processes: sent.name = "processes"
        case .power: sent.name = "power"
        case .install: sent.name = "install"
        case .start(let unit):
            sent.name = "start"
            sent.unit = unit
        }
        return sent.json
    }
}

/// Which lines of a host's journal a user wants.
public struct JournalQuery: Sendable, Hashable {
    /// The name that selects the kernel's messages in place of a unit's.
    public static let kernel = "kernel"

    public private(set) var unit: String?
    /// 0 for the current boot, -1 for the one before it; `nil` for all.
    public private(set) var boot: Int?
    public private(set) var since: Timestamp?
    public private(set) var until: Timestamp?
    /// A text that each line has to contain, in any case.
    public private(set) var search: String?
    /// How many of the last lines are sent first.
    public private(set) var lines = 500
    /// Whether new lines are sent too, until the connection ends.
    public private(set) var follows = false

    /// Reads the parameters `unit`, `boot`, `since`, `until`, `search`, `lines` and `follow`.
    ///
    /// - Throws: `badRequest`, which names the parameter.
    public init(_ parameter: (String) -> String?) throws(StatusError) {
        func value<Value>(_ name: String, _ rule: String, _ parse: (String) -> Value?) throws(StatusError) -> Value? {
            guard let text = parameter(name) else { return nil }
            if let value = parse(text) { return value }
            throw StatusError(.badRequest, "\(name): \"\(text.prefix(100))\" is not \(rule)")
        }
        func number(in range: ClosedRange<Int>) -> (String) -> Int? {
            { Int($0).flatMap { range.contains($0) ? $0 : nil } }
        }
        unit = try value("unit", "the name of a unit, such as kubelet") { text in
            let isName = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.@:".contains($0)) }
            return isName && (1...200).contains(text.count) ? text : nil
        }
        boot = try value("boot", "between -1000 and 0", number(in: -1000...0))
        since = try value("since", "a time in RFC 3339", Timestamp.init(rfc3339:))
        until = try value("until", "a time in RFC 3339", Timestamp.init(rfc3339:))
        search = try value("search", "one line of at most 200 bytes") { text in
            text.utf8.count <= 200 && text.utf8.allSatisfy { $0 >= 0x20 } ? text : nil
        }
        lines = try value("lines", "between 1 and 10000", number(in: 1...10_000)) ?? lines
        follows = try value("follow", "true or false") { Bool($0) } ?? false
        guard !follows || until == nil && (boot ?? 0) == 0 else {
            throw StatusError(.badRequest, "follow: cannot be combined with an earlier boot, or with until")
        }
    }

    /// The parameters that ``init(_:)`` reads.
    public var parameters: [(name: String, value: String)] {
        let all: [(String, String?)] = [
            ("unit", unit), ("boot", boot.map { "\($0)" }), ("since", since?.rfc3339), ("until", until?.rfc3339),
            ("search", search), ("lines", "\(lines)"), ("follow", follows ? "true" : nil),
        ]
        return all.compactMap { name, value in value.map { (name, $0) } }
    }
}

/// The state of a host's services and disk at one moment.
public struct HostDiagnosis: Sendable, Hashable {
    public struct Unit: Sendable, Hashable {
        public var name: String
        /// As systemd names it: `active`, `inactive`, `failed`, `activating` or `deactivating`.
        public var state: String

        public init(name: String, state: String) { (self.name, self.state) = (name, state) }

        /// Whether starting the unit interrupts nothing.
        public var isStopped: Bool { state == "inactive" || state == "failed" }
    }

    /// The units that run Kubernetes and the agent, and all that have failed.
    public var units: [Unit] = []
    /// The size of the disk for persistent data, and its free space, in bytes.
    public var diskBytes: Int64 = 0
    public var freeBytes: Int64 = 0
    /// The largest files and directories on that disk, with their sizes in bytes.
    public var largest: [String: Int64] = [:]

    public init() {}

    /// Reads what a host has sent, within limits.
    public init(json: JSONValue) {
        func size(_ value: JSONValue?) -> Int64 { Int64(min(max(value?.intValue ?? 0, 0), 1 << 60)) }
        units = (json["units"]?.arrayValue ?? []).prefix(100).map {
            Unit(name: $0["name"]?.stringValue ?? "", state: $0["state"]?.stringValue ?? "")
        }
        (diskBytes, freeBytes) = (size(json["diskBytes"]), size(json["freeBytes"]))
        for (path, bytes) in (json["largest"]?.objectValue ?? [:]).prefix(100) { largest[path] = size(bytes) }
    }

    public var json: JSONValue {
        var json: JSONValue = ["diskBytes": .integer(diskBytes), "freeBytes": .integer(freeBytes)]
        json["units"] = .array(units.map { ["name": .string($0.name), "state": .string($0.state)] })
        for path in largest.keys.sorted() { json["largest", path] = largest[path].map { .integer($0) } }
        return json
    }
}
