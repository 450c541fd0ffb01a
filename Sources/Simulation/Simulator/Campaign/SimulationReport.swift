public import CorbelAPI

/// The combined results of simulation runs.
public struct SimulationReport: Sendable {
    /// A run that violated an invariant.
    public struct Failure: Sendable {
        var seed: UInt64
        var violations: [(invariant: String, text: String)]
    }

    public private(set) var runs = 0
    public private(set) var failures: [Failure] = []
    private(set) var coverage = Coverage()
    /// The final state of the world, if there was only one run.
    private(set) var outcome: [String] = []
    private(set) var simulatedSeconds: Int64 = 0
    private(set) var steps = 0
    /// The combined hash of all runs, which does not depend on their order.
    private(set) var hash: UInt64 = 0
    public var elapsed: Duration?

    public init() {}

    public mutating func record(_ result: SimulationResult) {
        runs += 1
        outcome = runs == 1 ? result.outcome : []
        simulatedSeconds += result.simulated.components.seconds
        steps += result.steps
        hash ^= result.hash
        coverage.merge(result.coverage)
        guard !result.violations.isEmpty else { return }
        failures.append(Failure(seed: result.seed, violations: result.violations.map { ($0.invariant, $0.text) }))
    }

    public func line(of result: SimulationResult) -> String {
        Self.line(Failure(seed: result.seed, violations: result.violations.map { ($0.invariant, $0.text) }))
    }

    private static func line(_ failure: Failure) -> String {
        let first = failure.violations.first
        return "seed \(failure.seed) violated an invariant: \(first?.invariant ?? ""): \(first?.text ?? "")"
    }

    // MARK: As text

    public var text: String {
        var lines = ["\(runs) runs, \(steps) events, \(simulatedSeconds / 3600) simulated hours"]
        if let elapsed { lines[0] += ", \(elapsed.goNotation)" }
        lines += coverageTable + failures.map(Self.line) + outcome
        lines.append(failures.isEmpty ? "every invariant held" : "\(failures.count) runs violated an invariant")
        return lines.joined(separator: "\n") + "\n"
    }

    /// A row for each fault, a column for each phase of a cluster.
    private var coverageTable: [String] {
        guard !coverage.faults.isEmpty else { return [] }
        let head = ["fault"] + Coverage.phases
        let rows = coverage.faults.map { fault in
            [fault] + Coverage.phases.map { String(coverage.counts[fault]?[$0] ?? 0) }
        }
        let widths = head.indices.map { column in ([head] + rows).map { $0[column].count }.max() ?? 0 }
        return ([head] + rows).map { row in
            let cells = row.indices.map { column in
                let padding = String(repeating: " ", count: widths[column] - row[column].count)
                return column == 0 ? row[column] + padding : padding + row[column]
            }
            return "  " + cells.joined(separator: "  ")
        }
    }

    // MARK: As JSON

    public var json: JSONValue {
        let failureRecords = failures.map { failure -> JSONValue in
            let violations = failure.violations.map { violation -> JSONValue in
                ["invariant": .string(violation.invariant), "text": .string(violation.text)]
            }
            return ["seed": .string(String(failure.seed)), "violations": .array(violations)]
        }
        return [
            "passed": .bool(failures.isEmpty), "runs": JSONValue(runs), "traceHash": .string(String(hash, radix: 16)),
            "events": JSONValue(steps), "simulatedSeconds": JSONValue(simulatedSeconds), "faults": faults,
            "failures": .array(failureRecords), "outcome": JSONValue(outcome),
        ]
    }

    private var faults: JSONValue {
        var faults: JSONValue = [:]
        for fault in coverage.faults {
            for (phase, count) in coverage.counts[fault] ?? [:] { faults[fault, phase] = JSONValue(count) }
        }
        return faults
    }

    /// Parses a report that ``json`` wrote; returns `nil` for anything else.
    public init?(json: JSONValue) {
        guard let runs = json["runs"]?.intValue, let steps = json["events"]?.intValue,
            let seconds = json["simulatedSeconds"]?.intValue,
            let hash = json["traceHash"]?.stringValue.flatMap({ UInt64($0, radix: 16) }),
            let faults = json["faults"]?.objectValue, let failureRecords = json["failures"]?.arrayValue
        else { return nil }
        self.runs = runs
        self.steps = steps
        self.hash = hash
        simulatedSeconds = Int64(seconds)
        for (fault, phases) in faults {
            for (phase, count) in phases.objectValue ?? [:] {
                coverage.add(count.intValue ?? 0, of: fault, during: phase)
            }
        }
        failures = failureRecords.compactMap { failure in
            guard let seed = failure["seed"]?.stringValue.flatMap({ UInt64($0) }) else { return nil }
            let violations = failure["violations"]?.arrayValue ?? []
            return Failure(
                seed: seed,
                violations: violations.map { ($0["invariant"]?.stringValue ?? "", $0["text"]?.stringValue ?? "") })
        }
    }
}
