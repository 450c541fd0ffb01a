public import CorbelAPI

extension UpdateForecast {
    /// The effect of an update on the pods of a workload.
    public struct Workload: Sendable, Hashable {
        /// The workload's kind, such as `Deployment`.
        public var kind: String
        public var namespace: String
        public var name: String
        public var pods: Int
        /// The number of pods that stay ready throughout, in every run.
        public var least: Int
        /// The number of pods that the workload's disruption budgets keep ready; 0 if it has none.
        public var needed: Int
        /// How long fewer pods are ready than there should be.
        public var short: Estimate?
        /// Whether the update removes the workload.
        public var isRemoved: Bool
        /// Whether no pod is ready even in the end.
        public var isDown: Bool

        public init(
            kind: String, namespace: String, name: String, pods: Int, least: Int, needed: Int = 0,
            short: Estimate? = nil,
            isRemoved: Bool = false, isDown: Bool = false
        ) {
            self.kind = kind
            self.namespace = namespace
            self.name = name
            self.pods = pods
            self.least = least
            self.needed = needed
            self.short = short
            self.isRemoved = isRemoved
            self.isDown = isDown
        }

        /// Whether the workload loses more than its owner has accepted: all of several pods, or those that a budget
        /// keeps. A single pod without a budget is away whenever its host is drained, which does no harm if it comes
        /// back.
        public var isHarmed: Bool { isRemoved || isDown || pods > 1 && least == 0 || least < needed }

        private var isAway: Bool { pods > 0 && least == 0 }

        /// The sort key, which is lower the worse off the workload is.
        fileprivate var rank: (Int, Duration, Duration, String) {
            let loss = isHarmed ? (isAway ? 0 : least < needed ? 1 : 2) : isAway ? 3 : 4
            return (loss, .zero - (short?.typical ?? .zero), .zero - (short?.atMost ?? .zero), "\(namespace)/\(name)")
        }
    }
}

extension UpdateForecast.Workload {
    /// Returns a human-readable line, such as `till/till: 1 of 2 pods stay ready, fewer than all for 40s`.
    ///
    /// - Parameter duration: Returns the text for a span of time.
    public func line(_ duration: (UpdateForecast.Estimate) -> String) -> String {
        let path = "\(namespace)/\(name)"
        if isRemoved { return "\(path): is removed" }
        let stay = pods > 0 && least == 0 ? "no pod stays ready" : "\(least) of \(pods) pods stay ready"
        let budget = least < needed ? ", but its budget requires \(needed)" : ""
        if isDown { return "\(path): \(stay)\(budget), and none is ready at the end" }
        guard let short, short.atMost > .zero else { return "\(path): \(stay)\(budget)" }
        if pods == 1 && least == 0 { return "\(path): not ready for \(duration(short))\(budget)" }
        return "\(path): \(stay)\(budget), fewer than all for \(duration(short))"
    }

    /// `{kind, namespace, name, pods, stayReady, mustStay?, shortSeconds?, removed?, down?}`.
    public var json: JSONValue {
        var json: JSONValue = [
            "kind": .string(kind), "namespace": .string(namespace), "name": .string(name), "pods": JSONValue(pods),
            "stayReady": JSONValue(least),
        ]
        if needed > 0 { json["mustStay"] = JSONValue(needed) }
        json["shortSeconds"] = short?.json
        if isRemoved { json["removed"] = true }
        if isDown { json["down"] = true }
        return json
    }

    init(json: JSONValue) {
        kind = json["kind"]?.stringValue ?? "Deployment"
        namespace = json["namespace"]?.stringValue ?? ""
        name = json["name"]?.stringValue ?? ""
        pods = json["pods"]?.intValue ?? 0
        least = json["stayReady"]?.intValue ?? 0
        needed = json["mustStay"]?.intValue ?? 0
        short = json["shortSeconds"].flatMap(UpdateForecast.Estimate.init(json:))
        isRemoved = json["removed"]?.boolValue ?? false
        isDown = json["down"]?.boolValue ?? false
    }
}

extension Sequence<UpdateForecast.Workload> {
    /// The workload that is worst off; `nil` if all pods of every workload stay ready.
    public var worst: UpdateForecast.Workload? {
        let harmed = filter { $0.isHarmed || $0.least < $0.pods || ($0.short?.atMost ?? .zero) > .zero }
        return harmed.min { $0.rank < $1.rank }
    }
}
