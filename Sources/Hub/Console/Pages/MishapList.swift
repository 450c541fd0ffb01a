import CorbelAPI

/// The possible mishaps of an update and their outcomes, each tried in a rehearsal.
struct MishapList {
    /// `ClusterUpdate.spec.forecast`.
    let forecast: JSONValue?

    var section: HTML {
        let mishaps = forecast?["mishaps"]?.arrayValue ?? []
        guard !mishaps.isEmpty else { return HTML() }
        return HTML("section") {
            HTML("h2") { "If something goes wrong" }
            HTML.table(["If", "Result", "Details"], mishaps.map(row))
        }
    }

    private func row(_ mishap: JSONValue) -> [HTML] {
        let (tone, word) = Self.ending(mishap)
        let goesOn = mishap["goesOn"]?.stringValue.map { "It continues when \($0)." }
        return [
            HTML(text: mishap["text"]?.stringValue ?? ""), HTML.badge(tone, word),
            HTML.prose([mishap["message"]?.stringValue, goesOn].compactMap(\.self).joined(separator: ". ")),
        ]
    }

    private static func ending(_ mishap: JSONValue) -> (Tone, String) {
        let answers = mishap["clusterAnswers"]?.boolValue == true
        let down = mishap["workloadsDown"]?.stringList ?? []
        if answers, let first = down.first {
            return (.bad, "No pod of \(first) is ready" + (down.count > 1 ? ", nor of \(down.count - 1) more" : ""))
        }
        switch mishap["ending"]?.stringValue {
        case "Completes": return (.good, "Still completes")
        case "HaltsSafely": return answers ? (.asks, "Halts; API available") : (.bad, "Halts; API unavailable")
        case "Waits": return answers ? (.asks, "Waits; API available") : (.bad, "Waits; API unavailable")
        default: return (.bad, "Unsafe")
        }
    }
}
