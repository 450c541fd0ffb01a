import APIMachinery
public import CorbelAPI

extension RecordedWait {
    /// Returns `{reason, message, on?, since?, ageSeconds?, unblockedBy}`, with the age at `now`.
    public func json(now: Timestamp) -> JSONValue {
        var shown = self
        shown.author = ""
        var json = shown.json
        json["ageSeconds"] = self.since.map { .integer(max(0, (now - $0).components.seconds)) }
        return json
    }

    /// Returns the wait as human-readable lines: the message, the object, since when, and what would end it.
    public func lines(now: Timestamp) -> [String] {
        var lines = [self.message]
        if !self.on.isEmpty { lines.append("    on:         \(self.on)") }
        if let since = self.since {
            lines.append("    since:      \(HumanDuration.text(max(now - since, .zero))) ago (\(since))")
        }
        if !self.unblockedBy.isEmpty { lines.append("    ends when:  \(self.unblockedBy)") }
        return lines
    }
}
