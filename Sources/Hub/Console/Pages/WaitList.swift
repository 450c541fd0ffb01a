import CorbelAPI
import HTML
import Reports

/// A list of waits: the reason, the age and the remedy of each.
struct WaitList {
    var waits: [RecordedWait]
    var now: Timestamp

    var section: HTML {
        guard !waits.isEmpty else { return HTML() }
        return HTML("section") {
            HTML("h2") { "Waiting because" }
            HTML.table(["Reason", "Since", "Ends when"], waits.map(row))
        }
    }

    private func row(_ wait: RecordedWait) -> [HTML] {
        // Most messages name the object already.
        let name = wait.on.split { $0 == " " || $0 == "/" }.last
        let words = wait.message.split { " ,:;`".contains($0) }
        let isNamed = name.map { words.contains($0) } ?? true
        let on = isNamed ? "" : " (\(wait.on))"
        return [
            HTML.prose(wait.message + on), wait.since.map { HTML.ago($0, now: now) } ?? HTML(),
            HTML.prose(wait.unblockedBy),
        ]
    }
}
