import APIServer
import CorbelAPI
import Effects
import Logging
import PKI
import ResourceClient
import Synchronization

/// Keeps the census of the fleet up to date, and adds readings from the hub's own files.
final class FleetMetrics: Sendable {
    private let reflector: Reflector
    private let directory: DataDirectory
    private let hasOwnStore: Bool
    private let census = Mutex(FleetCensus())

    /// - Parameter hasOwnStore: Whether `corbel backup` backs up this hub. A shared store has backups of its own,
    ///   which the hub knows nothing about.
    init(_ reflector: Reflector, directory: DataDirectory, hasOwnStore: Bool) {
        self.reflector = reflector
        self.directory = directory
        self.hasOwnStore = hasOwnStore
    }

    /// Runs until it is cancelled. While the store does not answer, the census stays unchanged, so that alerts do not
    /// end for lack of data.
    func run() async throws {
        try await runTogether(FleetCensus.kinds.map { kind in { try await self.follow(kind) } })
    }

    private func follow(_ kind: GroupKind) async throws {
        try await reflector.follow(kind) { objects in
            census.withLock { $0.replace(kind, with: objects) }
        } change: { object, isGone in
            census.withLock { if isGone { $0.remove(object) } else { $0.take(object) } }
        }
    }

    func gauges() async -> [Gauge] {
        var own = await directory.certificateReadings()
        if hasOwnStore {
            // A time that cannot be read counts as no backup, which draws attention to it.
            let last = try? await directory.lastBackup()
            own.append(Reading(.backup, [], last ?? Timestamp(seconds: 0)))
        }
        if let free = try? await directory.files.freeBytes(at: directory.path) {
            own.append(Reading(.freeSpace, [], Int(free)))
        }
        return census.withLock { $0 }.gauges(with: own)
    }
}

extension DataDirectory {
    /// Returns when the certificates of the hub itself expire. Files that are missing or cannot be read
    /// are left out.
    func certificateReadings() async -> [Reading] {
        var readings: [Reading] = []
        for (file, name) in [("server", "server"), ("ca", "authority"), ("hosts", "host-authority")] {
            guard let text = try? await files.read("\(path)/pki/\(file).pem", limit: 64 << 10),
                let info = try? CertificateInfo(pem: PEM(bytes: text))
            else { continue }
            readings.append(Reading(.certificates, ["", "", name], info.validity.notAfter))
        }
        return readings
    }
}
