public import CorbelAPI
import Revisions

extension Forecast {
    /// The JSON of ``record``.
    public var json: JSONValue { record.json }

    /// The forecast as it is stored in a ClusterUpdate's `spec.forecast`.
    public var record: ForecastRecord {
        var record = ForecastRecord()
        record.clusterName = cluster
        record.fromRevision = fromRevision
        record.toRevision = toRevision
        record.isSafe = isSafe
        record.ending = ending.record
        record.message = ending.message
        record.unblockedBy = ending.unblockedBy
        record.total = total
        record.apiDowntime = apiDowntime
        record.hosts = hosts.map(\.record)
        record.workloads = workloads
        record.notRehearsed = notRehearsed
        record.faultScenarios = trials.map(\.record)
        record.durationSource = precedents > 0 ? .history : durations.source
        record.steps = durations.records
        return record
    }
}

extension Forecast.Host {
    fileprivate var record: ForecastRecord.Host {
        var record = ForecastRecord.Host()
        record.name = name
        record.impact = impact
        record.phases = phases.map { phase in
            ForecastRecord.TaskPhase {
                $0.phase = phase.phase
                $0.duration = phase.duration
            }
        }
        record.start = start
        record.end = end
        record.downtime = down
        return record
    }
}

extension Forecast.Trial {
    fileprivate var record: ForecastRecord.FaultScenario {
        ForecastRecord.FaultScenario {
            $0.scenario = scenario.reason
            $0.host = scenario.host
            $0.text = scenario.text
            $0.ending = run.ending.record
            $0.message = run.ending.message
            $0.unblockedBy = run.ending.unblockedBy
            $0.isAPIAvailable = run.isAPIAvailable
            $0.workloadsDown = workloadsDown
            $0.seconds = run.length.components.seconds
        }
    }
}

extension RehearsedRun.Ending {
    fileprivate var record: ForecastRecord.Ending {
        switch self {
        case .completes: .completes
        case .halts: .haltsSafely
        case .waits: .waits
        case .violatesAnInvariant: .violatesAnInvariant
        }
    }

    /// Why the update does not complete; `nil` if it does.
    public var message: String? {
        switch self {
        case .completes: nil
        case .halts(let message, _), .waits(let message, _), .violatesAnInvariant(let message): message
        }
    }

    /// What lets a halted or waiting update continue.
    public var unblockedBy: String? {
        switch self {
        case .halts(_, let unblockedBy), .waits(_, let unblockedBy): unblockedBy
        case .completes, .violatesAnInvariant: nil
        }
    }
}
