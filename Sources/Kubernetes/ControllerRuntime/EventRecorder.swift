import ControlLoop
import CorbelAPI
import Effects
import ResourceClient

/// Writes events as core/v1 Events. Repeating an event about the same object increments the count of the existing one.
struct EventRecorder: Sendable {
    let client: any ResourceClient
    let component: String
    let time: any TimeSource

    /// Never fails: an event that cannot be written is lost, with no other effect.
    func record(_ event: EventDraft) async {
        do {
            try await write(event)
        } catch {
            // Events only inform users; no decision depends on them.
            return
        }
    }

    private func write(_ event: EventDraft) async throws {
        let namespace = event.about.namespace.isEmpty ? "default" : event.about.namespace
        let digest = StableHash.of("\(event.about) \(event.uid) \(event.reason) \(event.message)".utf8)
        let name = "\(event.about.name).\(String(digest, radix: 16))"
        if var existing = try await client.find(Event.self, namespace: namespace, name: name) {
            existing.json["count"] = JSONValue((existing.json["count"]?.intValue ?? 1) + 1)
            existing.json["lastTimestamp"] = .string(time.now.rfc3339)
            _ = try await client.update(existing, by: component)
            return
        }
        var new = Event(namespace: namespace, name: name)
        new.json["involvedObject"] = [
            "apiVersion": .string(event.apiVersion), "kind": .string(event.about.kind.kind),
            "namespace": .string(event.about.namespace),
            "name": .string(event.about.name), "uid": .string(event.uid),
        ]
        new.json["reason"] = .string(event.reason)
        new.json["message"] = .string(event.message)
        new.json["type"] = .string(event.level.rawValue)
        new.json["source"] = ["component": .string(component)]
        new.json["reportingComponent"] = .string(component)
        new.json["firstTimestamp"] = .string(time.now.rfc3339)
        new.json["lastTimestamp"] = .string(time.now.rfc3339)
        new.json["count"] = 1
        _ = try await client.create(new, by: component)
    }
}
