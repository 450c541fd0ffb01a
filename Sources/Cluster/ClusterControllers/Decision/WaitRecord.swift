public import ControlLoop
public import CorbelAPI

// Waits as recorded in `status.waits`, for display.
extension Wait {
    /// The number of waits per author that an object shows. More would not be read, and an oversized status is
    /// rejected.
    private static let shownLimit = 500
    private static let textLimit = 4096

    var json: JSONValue {
        var json: JSONValue = [
            "reason": .string(reason), "message": .string(Self.cut(message)),
            "unblockedBy": .string(Self.cut(unblockedBy)),
        ]
        json["on"] = on.map { .string($0.description) }
        json["since"] = since.map { .string($0.rfc3339) }
        return json
    }

    /// Returns text from other components, truncated for display.
    static func cut(_ text: String) -> String {
        guard text.utf8.count > textLimit else { return text }
        return String(decoding: text.utf8.prefix(textLimit - 3), as: UTF8.self) + "..."
    }

    /// Returns the waits up to the limit, followed by the number of those left out.
    fileprivate static func shown(of waits: [Wait]) -> [Wait] {
        guard waits.count > shownLimit else { return waits }
        let more = Wait(
            "MoreWaits", "\(waits.count - shownLimit) more waits are not shown",
            unblockedBy: "the waits that are shown end")
        return waits.prefix(shownLimit) + [more]
    }
}

extension Resource {
    /// Replaces the waits of `author` and leaves those of other authors alone. A wait that continues keeps its start
    /// time.
    public mutating func setWaits(_ waits: [Wait], by author: String, now: Timestamp) {
        let present = json["status", "waits"]?.arrayValue ?? []
        if waits.isEmpty, present.isEmpty {
            json["status", "waits"] = nil
            return
        }
        let others = present.filter { $0["by"]?.stringValue != author }
        let own = present.filter { $0["by"]?.stringValue == author }
        let new = Wait.shown(of: waits).map { wait in
            var entry = wait.json
            entry["by"] = .string(author)
            let before = own.first { $0["reason"] == entry["reason"] && $0["on"] == entry["on"] }
            entry["since"] = entry["since"] ?? before?["since"] ?? .string(now.rfc3339)
            return entry
        }
        // Sort by author, so that two authors that write in turn do not undo each other's order.
        let all = (others + new).deduplicated().enumerated().sorted { left, right in
            let (one, other) = (left.element["by"]?.stringValue ?? "", right.element["by"]?.stringValue ?? "")
            return (one, left.offset) < (other, right.offset)
        }.map(\.element)
        json["status", "waits"] = all.isEmpty ? nil : .array(all)
    }
}

extension Array where Element == JSONValue {
    /// Returns the waits without duplicates: two reconcilers may wait for the same thing.
    fileprivate func deduplicated() -> [JSONValue] {
        // Comparing is faster than hashing, unless a site reports a large number of waits.
        if count < 16 { return indices.filter { !self[..<$0].contains(self[$0]) }.map { self[$0] } }
        var seen: Set<JSONValue> = []
        return filter { seen.insert($0).inserted }
    }
}
