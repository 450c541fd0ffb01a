import CorbelAPI
import HTML
import WebUI

/// A list of waits: the reason, the age and the remedy of each.
struct WaitList {
    var waits: [RecordedWait]
    /// The findings that the page shows too. They say more than the wait for their workload.
    var explainedBy: [HealthStatus.Finding] = []
    var now: Timestamp

    var section: HTML {
        let objects = Set(Fault.all(in: explainedBy).compactMap { $0.object?.description })
        var seen: Set<String> = []
        let waits = waits.filter { wait in
            wait.reason != .layerNotReady || wait.on.isEmpty
                || !objects.contains(wait.on) && seen.insert(wait.on).inserted
        }
        guard !waits.isEmpty else { return HTML() }
        return HTML.card("Waiting because") { HTML.table(["Reason", "Since", "Ends when"], waits.map(row)) }
    }

    private func row(_ wait: RecordedWait) -> [HTML] {
        // Most messages name the object already.
        let name = wait.on.split { $0 == " " || $0 == "/" }.last
        let words = wait.message.split { " ,:;`/".contains($0) }
        let isNamed = name.map { words.contains($0) } ?? true
        let kind = wait.on.prefix { $0 != "." && $0 != " " }
        let on = isNamed ? "" : " (\(kind)\(wait.on.drop { $0 != " " }))"
        return [.prose(wait.message + on), .ago(wait.since, now: now), .prose(wait.unblockedBy)]
    }
}
