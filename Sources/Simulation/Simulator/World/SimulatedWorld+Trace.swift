import ControlLoop
import CorbelAPI

/// The lines of the trace, and the events of the script that they set off.
extension SimulatedWorld {
    /// Whether a person or a script reads the trace. Other runs save the time for its details.
    var tracesDetails: Bool { trace.keepsLines || script.readsTrace }

    mutating func log(_ line: String) {
        trace.mix(line, at: now)
        logDetail(line)
    }

    /// Logs a line that the hash of the trace does not cover.
    mutating func logDetail(_ line: String) {
        guard tracesDetails else { return }
        trace.append(line, at: now)
        for entry in script.read(line) { schedule(entry) }
    }

    /// Schedules an entry of the script, whose time counts from now.
    mutating func schedule(_ entry: Script.Entry) {
        script.lastEvent = max(script.lastEvent, now + entry.at)
        switch entry.event {
        case .fault(let fault): schedule(.fault(fault), in: entry.at)
        case .action(let action, let cluster): schedule(.action(action, cluster: cluster), in: entry.at)
        case .load(let workers): schedule(.load(workers: workers), in: entry.at)
        }
    }

    /// Logs what a write has changed for users, such as `site: ClusterUpdate edge-2-1-e03b1bfbf7 is Halted`.
    mutating func logChange(from old: Unstructured?, to new: Unstructured?, on server: APIServerID) {
        guard tracesDetails, let object = new ?? old else { return }
        let subject = "\(server == .hub ? "hub" : "site"): \(object.groupKind.kind) \(object.name)"
        let known = (old.map(Self.facts) ?? []).map(\.id)
        if new == nil, !known.isEmpty { logDetail("\(subject) is gone") }
        for fact in new.map(Self.facts) ?? [] where !known.contains(fact.id) { logDetail("\(subject) \(fact.text)") }
    }

    /// Returns what the trace says of an object. A fact is new if its `id` is: the message of a wait changes often.
    private static func facts(of object: Unstructured) -> [(id: String, text: String)] {
        var states = [object.status["phase"]?.stringValue.map { "is \($0)" }]
        switch object.groupKind {
        case EdgeCluster.groupKind:
            states.append(object.status["pivot", "step"]?.stringValue.map { "has pivot \($0)" })
            states.append(object.status["health", "level"]?.stringValue.map { "has health \($0)" })
        case Node.groupKind: states = [Node(object).isUnschedulable ? "is cordoned" : "is schedulable"]
        case ClusterUpdate.groupKind, Machine.groupKind: break
        default: return []
        }
        let waits = object.waits.map { wait in
            let reason = wait.reason?.rawValue ?? ""
            return (id: "\(reason) \(wait.on)", text: "waits for \(reason) (\(wait.message))")
        }
        return states.compactMap(\.self).map { (id: $0, text: $0) } + waits
    }
}
