import CorbelAPI
import Effects
import EffectsLinux
import Synchronization

/// Runs jobs in child processes with limits on memory and processor time, so that no content can crash or exhaust the
/// hub (see docs/decisions/helm.md).
///
/// A process serves many jobs, since starting one costs more than resolving a cluster.
public struct Workers: Sendable {
    private final class Pool: Sendable {
        let command: Command
        /// One tenant never occupies all processes.
        let permits = FairSemaphore(width: 3, clientWidth: 2, capacity: 2000)
        let idle = Mutex<[WorkerProcess]>([])

        init(_ command: Command) { self.command = command }
    }

    /// The largest input and output of a job, in bytes.
    public static let sizeLimit = 256 << 20
    private static let memoryLimitInMiB = 1024
    private static let processorTime = Duration.seconds(120)
    private static let failureTitle = "failure"

    /// Runs jobs in this process and without limits, for a user's own files and for tests.
    public static let inProcess = Workers()

    private let pool: Pool?
    private var tenant = TenantName.default

    private init() { pool = nil }

    /// - Parameter commandLine: A program that calls ``serve(_:)``, and its arguments.
    public init(commandLine: [String]) {
        // A core dump would contain secret values, and a backtrace takes seconds.
        let limits = ["--data=\(Self.memoryLimitInMiB << 20)", "--core=0", "--"]
        let environment = ["SWIFT_BACKTRACE": "enable=no", "MALLOC_ARENA_MAX": "1"]
        pool = Pool(
            Command(
                "prlimit", limits + commandLine, environment: Command.plainEnvironment.merging(environment) { $1 },
                workingDirectory: "/", outputLimit: Self.sizeLimit, timeout: Self.processorTime * 5))
    }

    /// Returns the same workers, whose jobs count towards the share of a project's tenant.
    public func serving(_ project: String) -> Workers {
        var copy = self
        copy.tenant = TenantName(ofProject: project)
        return copy
    }

    /// Returns the output of a job.
    ///
    /// - Throws: The job's own `StatusError`; `invalid` if it exceeds a limit; `serviceUnavailable` or
    ///   `tooManyRequests` if it may succeed later.
    public func run(_ job: WorkerJob, _ input: WorkerMessage) async throws -> WorkerMessage {
        let parts = try await response(to: input.parts(titled: job.activity), of: job)
        try Task.checkCancellation()
        let output = try WorkerMessage(parts: parts)
        if parts.first == Array(Self.failureTitle.utf8) { throw StatusError(json: output.json) }
        return output
    }

    private func response(to request: [[UInt8]], of job: WorkerJob) async throws -> [[UInt8]] {
        guard let pool else { return await Self.respond(to: request, with: [job]) }
        guard await pool.permits.enter(tenant.rawValue) else {
            throw StatusError(.tooManyRequests, "the hub has too much content to process", retryAfter: .seconds(5))
        }
        defer { pool.permits.leave(tenant.rawValue) }
        try Task.checkCancellation()
        do {
            var used = pool.idle.withLock { $0.popLast() }
            while true {
                let process = if let used { used } else { try await WorkerProcess(pool.command) }
                if let response = try await process.response(to: request) {
                    pool.idle.withLock { $0.append(process) }
                    return response
                }
                // A used process may have ended because it was idle, or because of what earlier jobs have left.
                let end = try await process.termination()
                if used == nil || end == .exited(WorkerProcess.outOfTimeCode) { throw Self.failure(of: job, end) }
                used = nil
            }
        } catch let error as EffectError {
            throw StatusError(
                error.code == .tooLarge ? .invalid : .serviceUnavailable, "\(job.activity): \(error.message)")
        }
    }

    private static func failure(of job: WorkerJob, _ end: CommandResult.Termination) -> StatusError {
        let advice = "make the content smaller or simpler"
        return switch end {
        case .exited(WorkerProcess.outOfTimeCode):
            StatusError(
                .invalid, "\(job.activity) takes more than \(processorTime.goNotation) of processor time: \(advice)")
        // SIGKILL and SIGTERM come from outside.
        case .signalled(9), .signalled(15), .exited:
            StatusError(.serviceUnavailable, "\(job.activity) was interrupted; the machine may be short of memory")
        case .signalled(let number):
            StatusError(
                .invalid,
                "\(job.activity) needs more than \(memoryLimitInMiB) MiB of memory, or has crashed (signal \(number)): "
                    + advice)
        }
    }

    /// Makes this process a worker. Returns after a minute without a job, which frees its memory.
    public static func serve(_ jobs: [WorkerJob]) async throws {
        try await WorkerProcess.serve(processorTime: processorTime, idleTime: .seconds(60)) {
            await respond(to: $0, with: jobs)
        }
    }

    private static func respond(to request: [[UInt8]], with jobs: [WorkerJob]) async -> [[UInt8]] {
        do {
            guard let job = jobs.first(where: { Array($0.activity.utf8) == request.first }) else {
                throw StatusError(.serviceUnavailable, "the worker is of another release: restart the hub")
            }
            return try await job.perform(WorkerMessage(parts: request)).parts(titled: "")
        } catch {
            var failure = error as? StatusError ?? StatusError(.internalError, "\(error)")
            failure.message = String(failure.message.unicodeScalars.prefix(4000))
            return WorkerMessage(failure.json).parts(titled: failureTitle)
        }
    }
}
