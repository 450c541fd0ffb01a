import APIMachinery
import Bundles
import Components
import ContentStore
import ControllerRuntime
import CorbelAPI
import Effects
import Logging
import OCI
import Operations
import Packs
import Registry
import ResourceClient
import Synchronization

/// Copies the packs, profiles, templates, images and installers of a project into the projects that it shares with.
struct SharingSync: Sendable {
    private static let manager = "corbel-sharing"
    /// No object changes when an image is pushed, so all projects are compared this often.
    private static let resyncInterval = Duration.seconds(60)

    let client: any ResourceClient
    let registry: Registry
    let time: any TimeSource
    let logger: Logger
    private let pending = Pending()

    private final class Pending: Sendable {
        /// The projects in which something has changed since the last pass.
        let changed = Mutex<Set<String>>([])
        /// The projects that had copies in the hub's last lists or have got some since.
        let withCopies = Mutex<Set<String>>([])
        /// A tenant has one pass at a time, so that its large images do not hold up other tenants.
        let busy = Mutex<Set<TenantName>>([])
    }

    init(client: any ResourceClient, registry: Registry, time: any TimeSource, logger: Logger) {
        (self.client, self.registry, self.time, self.logger) = (client, registry, time, logger)
    }

    /// Runs until it is cancelled.
    func run() async throws {
        let reflector = Reflector(client: client, time: time, logger: logger)
        let watches: [(@Sendable () async throws -> Void)?] = (Sharing.kinds + [Namespace.groupKind]).map { kind in
            {
                try await reflector.streamAndWatch(
                    kind, item: note, listed: { _, _ in }, change: { object, _ in note(object) })
            }
        }
        try await runTogether(watches + [syncChangedProjects])
    }

    private func note(_ object: Unstructured) {
        let project = object.hasKind(Namespace.groupKind) ? object.name : object.namespace
        if object.sharedFrom != nil { _ = pending.withCopies.withLock { $0.insert(project) } }
        _ = pending.changed.withLock { $0.insert(project) }
    }

    private func syncChangedProjects() async throws {
        var lastResync = time.uptime
        try await withThrowingDiscardingTaskGroup { group in
            try await runPeriodically(to: "share packs and profiles", every: .seconds(1), time: time, logger: logger) {
                let receivers = pending.withCopies.withLock { $0 }
                if time.uptime - lastResync > Self.resyncInterval {
                    lastResync = time.uptime
                    pending.changed.withLock { $0.formUnion(receivers) }
                }
                for (tenant, changed) in Dictionary(
                    grouping: pending.changed.withLock { $0 }, by: TenantName.init(ofProject:))
                where pending.busy.withLock({ $0.insert(tenant).inserted }) {
                    pending.changed.withLock { $0.subtract(changed) }
                    group.addTask {
                        defer { _ = pending.busy.withLock { $0.remove(tenant) } }
                        let own = pending.withCopies.withLock { $0.filter { TenantName(ofProject: $0) == tenant } }
                        for name in own.sorted() { try await sync(name, after: Set(changed)) }
                    }
                }
            }
        }
    }

    /// An error becomes an Event in the project, and the next comparison of all projects tries again.
    private func sync(_ name: String, after changed: Set<String>) async throws {
        let errors = ObjectErrors(of: Self.manager, client: client, time: time, logger: logger)
        let subject = Pack(namespace: name, name: "shared")
        try await errors.isolating(subject, to: "copy shared content") {
            let project = try await client.find(Namespace.self, name: name)
            guard changed.contains(name) || changed.contains(project?.sharedFrom ?? "") else { return }
            if let project, let source = try await source(of: project) {
                try await errors.isolating(subject, to: "copy shared images") {
                    try await copyImages(from: source.name, to: name)
                }
            }
            // The images may have taken minutes.
            let current = try await client.find(Namespace.self, name: name)
            if let current, !current.isDeleting { try await syncObjects(of: current, errors) }
            if current?.sharedFrom == nil { _ = pending.withCopies.withLock { $0.remove(name) } }
        }
    }

    /// Returns the sharing project; `nil` if there is none, or if it has been deleted.
    private func source(of project: Namespace) async throws -> Namespace? {
        guard let name = project.sharedFrom, let source = try await client.find(Namespace.self, name: name) else {
            return nil
        }
        return !source.isDeleting && source.uid == project.annotation(Sharing.uidAnnotation) ? source : nil
    }

    /// An error about one object becomes an Event at its copy, and does not keep the others from being shared.
    private func syncObjects(of project: Namespace, _ errors: ObjectErrors) async throws {
        var originals: [GroupKind: [Unstructured]] = [:]
        for kind in project.sharedFrom == nil ? [] : Sharing.kinds {
            originals[kind] = try await client.list(kind, ListOptions(namespace: project.sharedFrom)).items
        }
        // Read last: the objects of a project that is being deleted disappear, but their copies must stay.
        let source = try await source(of: project)
        var updated = project
        if let source {
            updated.annotations[ImageKeys.sharedAnnotation] = source.annotation(ImageKeys.annotation)
        } else {
            for key in [Sharing.annotation, Sharing.uidAnnotation] { updated.annotations[key] = nil }
        }
        if updated.annotations != project.annotations { _ = try await client.update(updated, by: Self.manager) }
        for kind in Sharing.kinds {
            let existing = try await client.list(kind, ListOptions(namespace: project.name)).items
            let shared = source == nil ? [] : originals[kind] ?? []
            for change in SharedCopies.changes(to: existing, in: project.name, from: source?.name, originals: shared) {
                try await errors.isolating(change.object, to: "follow the shared original") { try await make(change) }
            }
        }
    }

    private func make(_ change: SharedCopies.Change) async throws {
        if case .delete(let copy) = change {
            var options = DeleteOptions()
            options.preconditions.resourceVersion = copy.resourceVersion
            return try await client.delete(copy.key, options)
        }
        let (copy, options) = (change.object, WriteOptions(fieldManager: Self.manager))
        if let source = copy.sharedFrom, copy.hasKind(Pack.groupKind) {
            for blob in Pack(copy).blobDescriptors {
                try await registry.copy(
                    blob, from: registry, in: .content(of: source), to: .content(of: copy.namespace))
            }
        }
        if case .create = change {
            _ = try await client.create(copy, options)
        } else {
            _ = try await client.update(copy, subresource: nil, options)
        }
    }

    private func trustedInstallers(of project: String) async throws -> [String] {
        let keys = try await client.imageKeys(of: project)
        return try await registry.installers(of: project, limit: .max).filter { $0.isTrusted(by: keys) }.map(\.name)
    }

    /// Copies the images and installers that the project lacks. A tag that the project has already stays as it is,
    /// unless it names an installer that the project ignores.
    private func copyImages(from source: String, to project: String) async throws {
        let present = Set(try await registry.manifests(in: project).map { "\($0.repository)@\($0.digest)" })
        for (origin, manifests) in Dictionary(grouping: try await registry.manifests(in: source), by: \.repository) {
            let path = origin.description.dropFirst(source.count + 1)
            // Each project scans for itself, and this artifact changes every day.
            if origin == Advisories.name?.mirror(in: source) { continue }
            // Images are in repositories that are named after a registry.
            let isImage = path.prefix { $0 != "/" }.contains(".") || path.hasPrefix("localhost")
            guard isImage || origin == .installers(of: source), let target = Repository("\(project)/\(path)") else {
                continue
            }
            for digest in manifests.map(\.digest) where !present.contains("\(target)@\(digest)") {
                guard let manifest = try await registry.manifest(.digest(digest), in: origin) else { continue }
                for blob in manifest.blobs { try await registry.copy(blob, from: registry, in: origin, to: target) }
                try await registry.writeManifest(manifest, tag: nil, in: target)
            }
            let kept = isImage ? try await registry.tags(in: target) : try await trustedInstallers(of: project)
            for tag in Set(try await registry.tags(in: origin)).subtracting(kept) {
                guard let manifest = try await registry.manifest(.tag(tag), in: origin) else { continue }
                if !isImage {
                    // Editors of the source have no role in the project, and cannot change the source's keys.
                    let installer = manifest.layers.first.map { StoredInstaller(name: tag, file: $0) }
                    guard installer?.isSigned(by: try await client.imageKeys(of: source)) == true else { continue }
                }
                try await registry.copy(manifest, from: registry, in: origin, to: target, tag: tag)
            }
        }
    }
}
