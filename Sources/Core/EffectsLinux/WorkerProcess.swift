import Dispatch
public import Effects
import Glibc
import Synchronization
import SystemPackage

/// The processor time, in seconds, at which a worker ends itself.
private let processorDeadline = Atomic(Int.max)

/// A child process that responds to one request after another. Requests and responses are lists of byte strings, and
/// travel over a socket that is the child's standard input. The child ends with this object, and with this process.
public final class WorkerProcess: Sendable {
    /// The exit code of a worker whose request has used up its processor time.
    public static let outOfTimeCode: Int32 = 124

    private let socket: MessageSocket
    private let process: Task<CommandResult, any Error>

    /// Starts a program that calls ``serve(processorTime:idleTime:_:)``.
    ///
    /// - Parameter command: Its timeout applies to each wait for the child, and its output limit to each response.
    /// - Throws: `ioError` if the program does not come to serve.
    public init(_ command: Command) async throws {
        var ends: [CInt] = [-1, -1]
        let type = CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
        guard socketpair(AF_UNIX, type, 0, &ends) == 0 else {
            throw EffectError(Errno(rawValue: errno), cannot: "create a socket for", command.program)
        }
        socket = MessageSocket(ends[0], timeout: command.timeout, limit: command.outputLimit)
        var quiet = command
        quiet.outputLimit = 16 << 10
        process = Task.detached { [quiet, end = FileDescriptor(rawValue: ends[1])] in
            try await execute(quiet, createsProcessGroup: true, sharesTerminal: false, socket: end)
        }
        guard try await response(to: []) == nil else { return }
        throw EffectError(.ioError, "cannot start a worker: \(try await process.value.failureReason)")
    }

    deinit {
        process.cancel()
        close(socket.descriptor)
    }

    /// Returns the response to a request; `nil` if the child has ended. After an error, discard this object.
    ///
    /// - Throws: `timeout`, `tooLarge` or `CancellationError`.
    public func response(to request: [[UInt8]]) async throws -> [[UInt8]]? {
        let response = try await withTaskCancellationHandler {
            try await BlockingWork.run { try self.socket.send(request) ? self.socket.receive() : nil }
        } onCancel: {
            shutdown(socket.descriptor, CInt(SHUT_RDWR))
        }
        try Task.checkCancellation()
        return response
    }

    /// Waits until the child has ended, and returns how.
    public func termination() async throws -> CommandResult.Termination { try await process.value.termination }

    /// The child's side: responds to requests until the parent has gone, or has sent none for `idleTime`.
    ///
    /// - Parameter processorTime: What each request may use. Unlike a timeout, it does not depend on the load.
    public static func serve(
        processorTime: Duration, idleTime: Duration, _ respond: ([[UInt8]]) async -> [[UInt8]]
    ) async throws {
        ParentMonitor.exitWhenOutputCloses()
        DispatchQueue(label: "corbel.processor-time").async {
            while processorSeconds <= processorDeadline.load(ordering: .relaxed) { sleep(1) }
            _exit(outOfTimeCode)
        }
        let socket = MessageSocket(STDIN_FILENO, timeout: idleTime, limit: .max)
        while let request = try? await BlockingWork.run({ try socket.receive() }) {
            processorDeadline.store(processorSeconds + Int(processorTime.components.seconds), ordering: .relaxed)
            let response = request.isEmpty ? [] : await respond(request)
            guard try await BlockingWork.run({ try socket.send(response) }) else { return }
        }
    }

    private static var processorSeconds: Int {
        var time = timespec()
        clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
        return time.tv_sec
    }
}

/// Blocking messages on a stream socket: the number of parts, and then the length and the bytes of each.
private struct MessageSocket: Sendable {
    let descriptor: CInt
    private let limit: Int

    init(_ descriptor: CInt, timeout: Duration, limit: Int) {
        self.descriptor = descriptor
        self.limit = limit
        var time = timeval(tv_sec: Int(timeout.components.seconds), tv_usec: 0)
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            setsockopt(descriptor, SOL_SOCKET, option, &time, socklen_t(MemoryLayout<timeval>.size))
        }
    }

    /// Returns `false` if the other side has closed the socket.
    func send(_ parts: [[UInt8]]) throws -> Bool {
        let encoded = { (number: Int) in withUnsafeBytes(of: UInt32(clamping: number).bigEndian) { Array($0) } }
        return try ([encoded(parts.count)] + parts.flatMap { [encoded($0.count), $0] }).allSatisfy { bytes in
            try transfer(bytes.count) { offset in
                bytes[offset...].withUnsafeBytes {
                    Glibc.send(descriptor, $0.baseAddress, $0.count, CInt(MSG_NOSIGNAL))
                }
            }
        }
    }

    /// Returns `nil` if the other side has closed the socket.
    func receive() throws -> [[UInt8]]? {
        guard let count = try number() else { return nil }
        var (parts, remaining) = ([[UInt8]](), limit)
        for _ in 0..<count {
            guard let length = try number() else { return nil }
            remaining -= length + MemoryLayout<[UInt8]>.size
            guard remaining >= 0 else { throw EffectError(.tooLarge, "the result has more than \(limit >> 20) MiB") }
            guard let part = try bytes(length) else { return nil }
            parts.append(part)
        }
        return parts
    }

    private func number() throws -> Int? { try bytes(4)?.reduce(0) { $0 << 8 | Int($1) } }

    private func bytes(_ count: Int) throws -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: count)
        let isComplete = try transfer(count) { offset in
            bytes.withUnsafeMutableBytes { recv(descriptor, $0.baseAddress?.advanced(by: offset), count - offset, 0) }
        }
        return isComplete ? bytes : nil
    }

    private func transfer(_ count: Int, _ call: (_ offset: Int) -> Int) throws -> Bool {
        var offset = 0
        while offset < count {
            let moved = call(offset)
            if moved < 0, errno == EINTR { continue }
            if moved < 0, errno == EAGAIN { throw EffectError(.timeout, "a worker has not responded in time") }
            guard moved > 0 else { return false }
            offset += moved
        }
        return true
    }
}
