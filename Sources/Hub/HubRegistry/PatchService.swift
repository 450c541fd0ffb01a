import ContentStore
import CorbelAPI
public import Effects
public import ImageFormat
public import Logging
import OCI
public import Registry
import Synchronization
public import Workers

/// Computes the patch between two image files, and stores it in the project's registry. It starts when an update needs
/// the patch, or else when the first host asks for it.
public final class PatchService: Sendable {
    private struct Pair: Hashable {
        var project: String
        var old: Digest
        var new: Digest

        var tenant: String { TenantName(ofProject: project).rawValue }
        var repository: Repository { .patches(to: new, of: project) }
    }

    private struct State {
        var active: Set<Pair> = []
        /// The uptimes of recent failures.
        var failures: [Pair: Duration] = [:]

        /// - Parameter share: The number by which the limits of the queue are divided.
        func hasRoom(for pair: Pair, share: Int = 1) -> Bool {
            active.count < queueLimit.all / share
                && active.count(where: { $0.tenant == pair.tenant }) < queueLimit.tenant / share
        }
    }

    /// What a hub's workers have to offer.
    public static let jobs = [sampling, encoding]
    private static let sampling = WorkerJob("sampling an image") {
        WorkerMessage(blobs: $0.blobs.map(PatchBuilder.fingerprints))
    }
    private static let encoding = WorkerJob("computing a patch") { input in
        let count = input.json.intValue ?? 0
        let (targets, references) = (Array(input.blobs.prefix(count)), Array(input.blobs.dropFirst(count)))
        return WorkerMessage(blobs: [try PatchSegment.encode(targets, given: references)])
    }

    /// The most patches that wait or are being computed, and the most of one tenant. Further hosts fetch chunks.
    private static let queueLimit = (all: 16, tenant: 4)
    /// The most patches that lead to one image. Hosts name the older image, so a stolen one could fill the registry.
    private static let sourceLimit = 8
    private static let imageLimit: Int64 = 4 << 30
    private static let retryInterval = Duration.seconds(3600)

    private let registry: Registry
    private let workers: Workers
    private let threshold: Int64
    private let time: any TimeSource
    private let logger: Logger
    private let state = Mutex(State())
    private let queue = AsyncStream.makeStream(of: Pair.self)

    /// - Parameter threshold: The number of missing bytes from which hosts ask for a patch.
    public init(
        registry: Registry, workers: Workers, threshold: Int64 = ImagePatch.threshold, time: any TimeSource,
        logger: Logger
    ) {
        self.registry = registry
        self.workers = workers
        self.threshold = threshold
        self.time = time
        self.logger = logger
    }

    /// Returns once the registry has the patch with this tag, or if there will be none.
    ///
    /// - Throws: `tooManyRequests` while the patch is being computed.
    func prepare(_ tag: String, in repository: Repository) async throws {
        guard let new = repository.patchedImage, let old = Digest("sha256:" + tag), old != new else { return }
        let pair = Pair(project: repository.project, old: old, new: new)
        if !state.withLock({ $0.active.contains(pair) }) {
            guard try await isMissing(pair), try await images(of: pair) != nil, enqueue(pair) else { return }
        }
        throw StatusError(.tooManyRequests, "the hub is computing this patch")
    }

    /// Starts the patch that hosts will ask for on their way from one image to another, if they will.
    ///
    /// Half of the queue stays free for patches that a host waits for already.
    ///
    /// - Returns: `false` if a later call may start the patch, because the queue or an image was not ready.
    func anticipate(from old: Digest, to new: Digest, in project: String) async throws -> Bool {
        let pair = Pair(project: project, old: old, new: new)
        guard state.withLock({ $0.hasRoom(for: pair, share: 2) }) else { return false }
        guard try await isMissing(pair) else { return true }
        guard let images = try await images(of: pair) else { return false }
        if try await ImageDelta(to: images.new, from: [images.old.bytes]).fetchedBytes >= threshold {
            _ = enqueue(pair)
        }
        return true
    }

    private func isMissing(_ pair: Pair) async throws -> Bool {
        let tags = try await registry.tags(in: pair.repository)
        return !tags.contains(pair.old.hexadecimal) && tags.count < Self.sourceLimit
    }

    /// Computes the patches until it is cancelled: two at a time, of different tenants. Call it once.
    public func run() async {
        let permits = FairSemaphore(width: 2, clientWidth: 1, capacity: .max)
        await withDiscardingTaskGroup { group in
            for await pair in queue.stream {
                group.addTask {
                    guard await permits.enter(pair.tenant) else { return }
                    defer { permits.leave(pair.tenant) }
                    await self.perform(pair)
                }
            }
        }
    }

    private func perform(_ pair: Pair) async {
        var metadata: Logger.Metadata = ["project": "\(pair.project)", "from": "\(pair.old)", "to": "\(pair.new)"]
        do {
            let start = time.uptime
            metadata["bytes"] = "\(try await compute(pair))"
            metadata["seconds"] = "\((time.uptime - start).components.seconds)"
            logger.notice("computed a patch", metadata: metadata)
        } catch {
            if Task.isCancelled { return }
            metadata["error"] = "\(error)"
            logger.warning("cannot compute a patch; hosts fetch whole chunks instead", metadata: metadata)
            state.withLock { $0.failures[pair] = time.uptime }
        }
        state.withLock { _ = $0.active.remove(pair) }
    }

    private func enqueue(_ pair: Pair) -> Bool {
        state.withLock { state in
            state.failures = state.failures.filter { time.uptime - $0.value < Self.retryInterval }
            guard state.failures[pair] == nil, state.hasRoom(for: pair) else { return false }
            if state.active.insert(pair).inserted { queue.continuation.yield(pair) }
            return true
        }
    }

    /// Returns `nil` unless the project has both images, and they allow a patch.
    private func images(of pair: Pair) async throws -> (old: ImageFile, new: ImageFile)? {
        guard let old = try await image(pair.old, of: pair.project),
            let new = try await image(pair.new, of: pair.project)
        else { return nil }
        return (old, new)
    }

    private func image(_ digest: Digest, of project: String) async throws -> ImageFile? {
        let content = Repository.content(of: project)
        guard let size = try await registry.size(ofBlob: digest, in: content), size <= Self.imageLimit,
            let file = try await ImageFile(ImageBytes(blob: digest, size: size, in: content, of: registry))
        else { return nil }
        return try await PatchBuilder.supports(file) ? file : nil
    }

    /// Returns the size of the patch in bytes.
    private func compute(_ pair: Pair) async throws -> Int64 {
        guard let (old, new) = try await images(of: pair) else { throw StatusError(.notFound, "an image is gone") }
        var (builder, layers) = (PatchBuilder(), [Descriptor]())
        let workers = workers.serving(pair.project)
        builder.sample = { try await workers.run(Self.sampling, WorkerMessage(blobs: $0)).blobs }
        builder.encode = {
            try await workers.run(Self.encoding, WorkerMessage(JSONValue($0.count), blobs: $0 + $1)).blob
        }
        try await builder.build(to: new, from: old.bytes) { segment, frame in
            try await registry.writeBlob(frame, as: .imagePatch, in: pair.repository)
            layers.append(segment.layer)
        }
        let empty = try await registry.writeBlob(Array("{}".utf8), as: .empty, in: pair.repository)
        let manifest = try ImageManifest(artifactType: .imagePatch, configuration: empty, layers: layers)
        try await registry.writeManifest(manifest, tag: pair.old.hexadecimal, in: pair.repository)
        return layers.reduce(0) { $0 + $1.size }
    }
}
