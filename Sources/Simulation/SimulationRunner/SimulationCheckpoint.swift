import CorbelAPI
public import Effects
import Reports
import Simulator

/// A file that records the progress of a campaign.
public struct SimulationCheckpoint: Sendable {
    let path: String
    let files: any FileStore

    public init(path: String, files: any FileStore) {
        self.path = path
        self.files = files
    }

    /// Returns the results of the seeds so far; `nil` if the file does not exist yet.
    ///
    /// - Throws: ``UserFacingError`` if the file is not a checkpoint, or belongs to another campaign.
    func read(world: SimulationWorld, first: UInt64) async throws -> SimulationReport? {
        guard try await files.exists(path) else { return nil }
        let bytes = try await files.read(path, limit: 64 << 20)
        guard let json = try? JSONValue(parsing: bytes), let report = SimulationReport(json: json) else {
            throw UserFacingError("\(path) is not a checkpoint file", hint: "name a file that does not exist yet")
        }
        guard json["world"]?.stringValue == world.rawValue, json["first"]?.stringValue == String(first),
            json["version"]?.stringValue == CorbelVersion.current
        else {
            throw UserFacingError(
                "\(path) is for other seeds, another world or another version of Corbel",
                hint: "name a file that does not exist yet")
        }
        return report
    }

    func write(_ report: SimulationReport, world: SimulationWorld, first: UInt64) async throws {
        var json = report.json
        json["world"] = .string(world.rawValue)
        json["first"] = .string(String(first))
        json["version"] = .string(CorbelVersion.current)
        try await files.writeDurably(path, json.encoded, mode: 0o644)
    }
}
