public import CorbelAPI

/// The forecast of an update: `spec.forecast`, as the module `Simulator` writes it.
public struct UpdateForecast: Sendable, Hashable {
    /// The median of several runs, the shortest and the longest.
    public struct Estimate: Sendable, Hashable {
        public var typical: Duration
        public var atLeast: Duration
        public var atMost: Duration

        public init(typical: Duration, atLeast: Duration, atMost: Duration) {
            self.typical = typical
            self.atLeast = atLeast
            self.atMost = atMost
        }
    }

    public struct Host: Sendable, Hashable {
        public var name: String
        /// When the host is first disrupted, and when its update finishes, measured from the approval.
        public var begins: Estimate?
        public var ends: Estimate?
    }

    /// `Completes` if the update completes as long as nothing goes wrong.
    public var ending: String
    /// Why the update does not complete; empty if it does.
    public var message: String
    public var total: Estimate?
    public var hosts: [Host]
    /// Sorted by name.
    public var workloads: [Workload]
    /// Descriptions of the mishaps that take down the cluster's API or a workload.
    public var dangers: [String]
    /// Descriptions of what matters but is not covered by a rehearsal.
    public var notRehearsed: [String]
    /// Problems that would hold up the update, which the rehearsal does not know of either.
    public var findings: [Preflight.Finding]

    /// Whether the update completes, no mishap that was tried takes down the cluster's API, no workload is harmed, and
    /// no finding or gap in the rehearsal could change any of this.
    public var isSafe: Bool { !isUnsafe && notRehearsed.isEmpty }

    /// Whether something speaks against the update, as opposed to too little being known about it.
    public var isUnsafe: Bool {
        ending != "Completes" || !dangers.isEmpty || workloads.contains(where: \.isHarmed) || !findings.isEmpty
    }

    /// Reads an update's forecast; `nil` if it has none, or one for another revision.
    ///
    /// - Parameter preflight: The findings of a later check. Without it, those from the time of the rehearsal count.
    public init?(of update: ClusterUpdate, after preflight: Preflight? = nil) {
        guard let json = update.forecast, json["toRevision"]?.stringValue == update.toRevision,
            json["safe"]?.boolValue != nil
        else { return nil }
        ending = json["ending"]?.stringValue ?? ""
        message = json["message"]?.stringValue ?? ""
        total = json["totalSeconds"].flatMap(Estimate.init(json:))
        hosts = (json["hosts"]?.arrayValue ?? []).map { host in
            Host(
                name: host["name"]?.stringValue ?? "", begins: host["beginsSeconds"].flatMap(Estimate.init(json:)),
                ends: host["endsSeconds"].flatMap(Estimate.init(json:)))
        }
        workloads = (json["workloads"]?.arrayValue ?? []).map(Workload.init(json:))
        dangers = (json["mishaps"]?.arrayValue ?? []).filter(Self.isDanger).compactMap { $0["text"]?.stringValue }
        notRehearsed = json["notRehearsed"]?.stringList ?? []
        findings = preflight?.findings ?? (json["findings"]?.arrayValue ?? []).compactMap(Preflight.Finding.init(json:))
    }

    private static func isDanger(_ mishap: JSONValue) -> Bool {
        guard mishap["workloadsDown"]?.stringList?.isEmpty != false else { return true }
        return switch mishap["ending"]?.stringValue {
        case "Completes": false
        case "ViolatesAnInvariant": true
        default: mishap["clusterAnswers"]?.boolValue != true
        }
    }
}

extension UpdateForecast.Estimate {
    /// Reads `{typical, atLeast, atMost}`, in seconds.
    init?(json: JSONValue) {
        guard let typical = json["typical"]?.intValue, let atLeast = json["atLeast"]?.intValue,
            let atMost = json["atMost"]?.intValue
        else { return nil }
        self.init(typical: .seconds(typical), atLeast: .seconds(atLeast), atMost: .seconds(atMost))
    }

    /// `{typical, atLeast, atMost}`, in seconds.
    public var json: JSONValue {
        [
            "typical": JSONValue(typical.components.seconds), "atLeast": JSONValue(atLeast.components.seconds),
            "atMost": JSONValue(atMost.components.seconds),
        ]
    }
}
