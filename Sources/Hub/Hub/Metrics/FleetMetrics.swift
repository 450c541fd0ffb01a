import APIServer
import Console
import CorbelAPI
import Effects
import EffectsLinux
import HubStorage
import Logging
import PKI
import ResourceClient
import Synchronization

/// Keeps a `FleetCollector` and the console's `FleetIndex` up to date, with one watch for each kind. Adds samples from
/// the hub's own files.
final class FleetMetrics: Sendable {
    let index = FleetIndex()
    private let reflector: Reflector
    private let directory: DataDirectory
    private let hasOwnStore: Bool
    private let collector = Mutex(FleetCollector())

    /// - Parameter hasOwnStore: Whether the store is SQLite, which `corbel backup` backs up. The hub knows nothing
    ///   about etcd's backups.
    init(_ reflector: Reflector, directory: DataDirectory, hasOwnStore: Bool) {
        self.reflector = reflector
        self.directory = directory
        self.hasOwnStore = hasOwnStore
    }

    /// Runs until it is cancelled. While the store is unavailable, the samples are kept, so that alerts do not resolve
    /// for lack of data.
    func run() async throws {
        let kinds = FleetIndex.kinds + [FleetRollout.groupKind, ImageQuarantine.groupKind, AlertReceiver.groupKind]
        // Users' requests must not wait while the first lists of a large fleet are read.
        try await withTaskExecutorPreference(WorkLane.controllers) {
            try await runTogether(kinds.map { kind in { try await self.watch(kind) } })
        }
    }

    private func watch(_ kind: GroupKind) async throws {
        let isIndexed = FleetIndex.kinds.contains(kind)
        try await reflector.streamAndWatch(kind) { object in
            collector.withLock { $0.upsert(object) }
            if isIndexed { index.insert(listed: object) }
        } listed: { keys, version in
            collector.withLock { $0.remove(kind, except: keys) }
            if isIndexed { index.completeList(of: kind, with: keys, at: version) }
        } change: { object, isDeleted in
            collector.withLock { if isDeleted { $0.remove(object) } else { $0.upsert(object) } }
            if isIndexed { index.apply(object, isDeleted: isDeleted) }
        }
    }

    func gauges(customCertificateExpiry: Timestamp? = nil) async -> [Metric] {
        var hubSamples = await directory.certificateSamples()
        if let expiry = customCertificateExpiry {
            hubSamples.append(MetricSample(.certificates, ["", "", "custom"], expiry))
        }
        // An unreadable file counts as no backup, which fires the alert.
        let last = try? await directory.lastBackup()
        // A shared store may be backed up with etcd's tools instead.
        if hasOwnStore || last != nil { hubSamples.append(MetricSample(.backup, [], last ?? Timestamp(seconds: 0))) }
        if let free = try? await directory.files.freeBytes(at: directory.path) {
            hubSamples.append(MetricSample(.freeSpace, [], Int(free)))
        }
        return collector.withLock { $0 }.gauges(with: hubSamples) + (await Metric.ofProcess(directory.files))
    }
}

extension DataDirectory {
    /// Returns the expiry times of the hub's own certificates, skipping missing or unreadable files.
    func certificateSamples() async -> [MetricSample] {
        var samples: [MetricSample] = []
        for (file, name) in [("server", "server"), ("ca", "ca"), ("hosts", "host-ca")] {
            guard let text = try? await files.read("\(path)/pki/\(file).pem", limit: 64 << 10),
                let info = try? CertificateInfo(pem: PEM(bytes: text))
            else { continue }
            samples.append(MetricSample(.certificates, ["", "", name], info.validity.notAfter))
        }
        return samples
    }
}
