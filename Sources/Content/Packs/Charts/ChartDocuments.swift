import CorbelAPI
import EffectsLinux
import Helm
public import Workers

/// The files of a chart that its users read.
public struct ChartDocuments: Sendable {
    /// The most bytes that are returned of a file.
    private static let sizeLimit = 512 << 10

    static let reading = WorkerJob("reading the chart") { input in
        let chart = try await Chart(package: input.blob, commands: SubprocessRunner(createsProcessGroups: false))
        let files = ["values.yaml", "readme.md"].map { name in
            Array((chart.files.first { $0.key.lowercased() == name }?.value ?? []).prefix(sizeLimit))
        }
        return WorkerMessage(blobs: files)
    }

    /// The content of `values.yaml`; empty if there is none.
    public let values: String
    /// The content of `README.md`; empty if there is none.
    public let readme: String

    /// - Throws: `invalid` if the bytes are not a packaged chart.
    public init(package bytes: [UInt8], workers: Workers) async throws {
        let files = try await workers.run(Self.reading, WorkerMessage(blobs: [bytes])).blobs
        values = String(repairing: files.first ?? [])
        readme = String(repairing: files.last ?? [])
    }
}
