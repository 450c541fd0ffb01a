import CorbelAPI
public import Effects
public import Logging
import PKI
import Synchronization

/// Writes the audit log: lines in files of bounded size and number, each with the digest of the previous line.
///
/// ``record(_:)`` returns once the line is written: from then on it survives a crash of this process, and it reaches
/// the disk within a second. Lines that arrive at the same time are written together. While lines cannot be written,
/// ``requireWritable()`` throws, and waiting lines are written as soon as possible.
public actor AuditLog {
    public struct Limits: Sendable {
        /// The size in bytes at which the next file starts.
        public var fileBytes: Int
        /// The oldest files are removed once the newer ones have as many bytes as this number of full ones.
        public var files: Int

        public init(fileBytes: Int = 32 << 20, files: Int = 32) {
            self.fileBytes = fileBytes
            self.files = files
        }
    }

    /// How often written lines are made durable.
    private static let syncInterval = Duration.seconds(1)
    /// The minimum time between two file switches after a failed fsync. A disk that fails for days would otherwise
    /// leave a new file every second.
    private static let minSwitchInterval = Duration.seconds(60)
    /// The maximum number of lines that wait while none can be written.
    private static let waitingLimit = 10_000
    /// The number of waiting bytes from which further lines are only counted.
    private static let unwrittenLimit = 8 << 20
    private static let mode: UInt16 = 0o600

    private let directory: AuditDirectory
    private let files: any FileStore
    private let time: any TimeSource
    private let limits: Limits
    private let logger: Logger

    private var head: AuditHead
    /// The head that was last written to disk.
    private var writtenHead: AuditHead
    /// Serializes the writes of `head.json`, so that an older head never overwrites a newer one.
    nonisolated let headAccess = AsyncSemaphore(width: 1)
    private var current: (path: String, bytes: Int)
    /// Whether synchronising the current file has failed, so that the disk may lack some of its lines.
    private var hasSyncFailed = false
    /// Whether the next line starts a new file because of a failed fsync.
    private var mustSwitchFile = false
    /// The uptime of the last such switch.
    private var lastSwitch: Duration?
    /// The sequence number of each file's first line, oldest file first.
    private var firstSequences: [Int]

    private var records: [AuditRecord] = []
    /// Chained lines that could not be written yet.
    private var unwritten: [UInt8] = []
    private var omitted = 0
    private var isWriting = false
    /// Whether a sync became due during a write. The writer then runs it.
    private var isOverdue = false
    private var waiting: [CheckedContinuation<Bool, Never>] = []
    private var failure: StatusError? { didSet { isFailing.store(failure != nil, ordering: .releasing) } }
    /// Lets the requests of hosts, most of which are not recorded, pass without queueing for this actor.
    private nonisolated let isFailing = Atomic(false)
    private var rotationHasFailed = false

    private init(
        _ directory: AuditDirectory, _ tail: AuditTail, files: any FileStore, time: any TimeSource, limits: Limits,
        logger: Logger
    ) {
        self.directory = directory
        self.files = files
        self.time = time
        self.limits = limits
        self.logger = logger
        head = tail.head
        writtenHead = tail.storedHead ?? AuditHead(sequence: 0, digest: AuditLine.noDigest, oldest: tail.head.oldest)
        firstSequences = tail.firstSequences
        current = (directory.logPath(from: tail.firstSequences.last ?? tail.head.sequence + 1), tail.bytes)
        if firstSequences.isEmpty { firstSequences = [tail.head.sequence + 1] }
    }

    /// Opens the audit log in a directory, which is created if necessary. If the last process left a line unfinished,
    /// or the log was truncated since, the log records that first.
    public static func open(
        _ directory: AuditDirectory, files: any FileStore, time: any TimeSource, limits: Limits = Limits(),
        version: String, logger: Logger
    ) async throws -> AuditLog {
        try await files.makeDirectory(directory.path, mode: 0o700)
        let tail = try await AuditTail.find(in: directory, files: files)
        let log = AuditLog(directory, tail, files: files, time: time, limits: limits, logger: logger)
        await log.start(tail, version: version)
        // A backup or a crash in the first second would otherwise leave a log without a head, which looks truncated.
        if tail.firstSequences.isEmpty { await log.synchronize() }
        return log
    }

    private func start(_ tail: AuditTail, version: String) async {
        if tail.lacksFinalNewline { unwritten.append(0x0A) }
        if let torn = tail.torn {
            if !torn.hasNewline { unwritten.append(0x0A) }
            logger.warning("the last line of the audit log is incomplete; the log records this and continues")
            let details: JSONValue = ["tornBytes": JSONValue(torn.bytes), "tornDigest": .string(torn.digest)]
            records.append(AuditRecord(event: "torn", at: time.now, details))
        }
        if let expected = tail.missingUpTo {
            logger.error(
                "the audit log was truncated, or the disk lost data", metadata: ["missingLine": "\(expected)"])
            records.append(AuditRecord(event: "gap", at: time.now, ["expected": JSONValue(expected)]))
        }
        await record(AuditRecord(event: "started", at: time.now, ["version": .string(version)]))
    }

    /// Throws while lines cannot be written, so that no change goes unrecorded.
    public nonisolated func requireWritable() async throws {
        guard isFailing.load(ordering: .acquiring) else { return }
        await flush()
        if let failure = await failure { throw failure }
    }

    /// Writes a line. It is only counted if too many lines wait or, for a denied request, if no lines can be written.
    public func record(_ record: AuditRecord) async {
        guard records.count < Self.waitingLimit, failure == nil || !record.isDenial else {
            omitted += 1
            return
        }
        records.append(record)
        await flush()
    }

    /// Counts a line that is not written, so that a flood of denied requests does not displace other lines.
    func omit() { omitted += 1 }

    /// Writes the waiting records as a group commit: one caller writes for all, and then hands over to the next waiter.
    private func flush() async {
        if isWriting {
            let isNextWriter = await withCheckedContinuation { waiting.append($0) }
            guard isNextWriter else { return }
        }
        isWriting = true
        let batch = waiting
        waiting = []
        await writeRecords()
        for other in batch { other.resume(returning: false) }
        if isOverdue { await makeDurable() }
        if waiting.isEmpty {
            isWriting = false
        } else {
            waiting.removeFirst().resume(returning: true)
        }
    }

    private func writeRecords() async {
        if mustSwitchFile, unwritten.isEmpty { switchFile() }
        chainRecords()
        let bytes = unwritten
        guard !bytes.isEmpty else {
            failure = nil
            return
        }
        do {
            try await files.appendLazily(current.path, bytes, mode: Self.mode)
        } catch {
            if failure == nil { logger.error("cannot write the audit log", metadata: ["error": "\(error)"]) }
            let isFull = (error as? EffectError)?.code == .noSpace
            let reason = isFull ? "the hub's disk is full" : "the audit log cannot be written"
            failure = StatusError(
                .serviceUnavailable, "\(reason), so no changes are accepted", retryAfter: .seconds(1))
            return
        }
        unwritten = []
        current.bytes += bytes.count
        failure = nil
        if current.bytes >= limits.fileBytes, !hasSyncFailed { await tryToRotate() }
    }

    /// Turns the records into chained lines, as far as there is room for them.
    private func chainRecords() {
        let hasRoom = unwritten.count < Self.unwrittenLimit
        if hasRoom, omitted > 0, !records.isEmpty {
            records.insert(AuditRecord(event: "omitted", at: time.now, ["lines": JSONValue(omitted)]), at: 0)
            omitted = 0
        }
        for record in records {
            guard unwritten.count < Self.unwrittenLimit else {
                omitted += 1
                continue
            }
            let line = AuditLine.encode(record.json, sequence: head.sequence + 1, previous: head.digest)
            head.sequence += 1
            head.digest = line.digest
            unwritten += line.bytes
        }
        records = []
    }

    // MARK: Files

    /// Starts a new file. If that fails, lines continue in the current one, and the next write tries again.
    private func tryToRotate() async {
        do {
            try await rotate()
            rotationHasFailed = false
        } catch {
            if !rotationHasFailed {
                logger.warning("cannot rotate the audit log", metadata: ["error": "\(error)"])
            }
            rotationHasFailed = true
        }
    }

    private func rotate() async throws {
        try await synchronizeFile()
        let first = head.sequence + 1
        let all = firstSequences + [first]
        let kept = Array(all.suffix(1 + (try await keptCount())))
        var newHead = head
        newHead.oldest = kept.first ?? first
        // Advance `oldest` first, so that the verifier does not report the removed files as missing.
        try await writeHead(newHead)
        head.oldest = newHead.oldest
        firstSequences = kept
        current = (directory.logPath(from: first), 0)
        for sequence in all.dropLast(kept.count) { await removeOldFile(directory.logPath(from: sequence)) }
    }

    /// Returns the number of files to keep besides a new one. Retention is by size: a failing disk leaves small files
    /// behind, which must not displace the contents of full ones. Each counts for at least a thousandth of a full
    /// one, so that their number is bounded; with one file a minute, the bound is reached after three weeks.
    private func keptCount() async throws -> Int {
        var sizes: [Int: Int] = [:]
        for entry in try await files.list(directory.path) {
            if let first = AuditDirectory.firstSequence(ofFile: entry.name) { sizes[first] = entry.size }
        }
        var room = (limits.files - 1) * limits.fileBytes
        var count = 0
        for first in firstSequences.reversed() where room > 0 {
            room -= max(sizes[first] ?? 0, limits.fileBytes / 1000)
            count += 1
        }
        return count
    }

    /// Continues in another file, whose first line states which lines may be lost in a power failure.
    private func switchFile() {
        let range: JSONValue = ["from": JSONValue(writtenHead.sequence + 1), "to": JSONValue(head.sequence)]
        records.insert(AuditRecord(event: "unsynchronized", at: time.now, range), at: 0)
        firstSequences.append(head.sequence + 1)
        current = (directory.logPath(from: head.sequence + 1), 0)
        hasSyncFailed = false
        mustSwitchFile = false
        lastSwitch = time.uptime
    }

    private func removeOldFile(_ path: String) async {
        do {
            try await files.remove(path)
        } catch {
            logger.warning("cannot remove an old audit log file", metadata: ["error": "\(error)"])
        }
    }

    /// Writes `head`, or rewrites `writtenHead` if a concurrent call has written a newer head in the meantime.
    private func writeHead(_ head: AuditHead) async throws {
        await headAccess.enter()
        defer { headAccess.leave() }
        let isOlder = (head.sequence, head.oldest) < (writtenHead.sequence, writtenHead.oldest)
        let newest = isOlder ? writtenHead : head
        try await files.writeDurably(directory.headPath, newest.json.encoded, mode: Self.mode)
        writtenHead = newest
    }

    /// Makes written lines durable periodically, until it is cancelled.
    public func run() async throws {
        do {
            while true {
                try await time.sleep(for: Self.syncInterval)
                await synchronize()
            }
        } catch {
            // The next process learns only from the files which lines may be lost, so do not wait before
            // switching files.
            lastSwitch = nil
            await synchronize()
            throw error
        }
    }

    /// Makes written lines durable, and updates the head. During a write, the sync is deferred until the write has
    /// finished.
    public func synchronize() async {
        do {
            if hasSyncFailed, lastSwitch.map({ time.uptime - $0 >= Self.minSwitchInterval }) ?? true {
                // A disk that accepts nothing at all would not accept another file either.
                try await writeHead(writtenHead)
                mustSwitchFile = true
            }
        } catch {
            return logSyncFailure(error)
        }
        if failure != nil || mustSwitchFile { await flush() }
        if isWriting { isOverdue = true } else { await makeDurable() }
    }

    private func makeDurable() async {
        isOverdue = false
        let newHead = head
        guard newHead != writtenHead, unwritten.isEmpty else { return }
        do {
            try await synchronizeFile()
            // The lines were synchronised first, so everything up to the head exists.
            if writtenHead.sequence < newHead.sequence, !hasSyncFailed { try await writeHead(newHead) }
        } catch {
            logSyncFailure(error)
        }
    }

    private func logSyncFailure(_ error: any Error) {
        logger.warning("cannot sync the audit log; retrying", metadata: ["error": "\(error)"])
    }

    /// Makes the current file durable. Linux reports data that the disk did not accept only once, and may treat it as
    /// written from then on: a second fsync of the file would succeed without an error.
    private func synchronizeFile() async throws {
        let path = current.path
        do {
            try await files.synchronize(path)
        } catch {
            if path == current.path { hasSyncFailed = true }
            throw error
        }
    }
}
