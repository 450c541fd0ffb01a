import CorbelAPI
import Daemon
import Effects
import Logging
import Synchronization
import Testing

@Suite("Services of a daemon", .timeLimit(.minutes(1)))
struct RunServicesTests {
    /// Creates services, and records the order in which they stop.
    private final class Recorder: Sendable {
        let stopped = Mutex<[String]>([])

        func cancelled(_ name: String) -> NamedService {
            .cancelling(name) {
                await Signal().wait()
                self.stopped.withLock { $0.append(name) }
                throw CancellationError()
            }
        }

        func signalled(_ name: String) -> NamedService {
            .signalling(name) { shutdown in
                await shutdown.wait()
                try Task.checkCancellation()
                self.stopped.withLock { $0.append(name) }
            }
        }
    }

    private let recorder = Recorder()
    private let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    private var services: [NamedService?] {
        [recorder.cancelled("store"), nil, recorder.signalled("controllers"), recorder.cancelled("server")]
    }

    private var stopped: [String] { recorder.stopped.withLock { $0 } }

    @Test("Cancelling the caller shuts the services down in reverse order")
    func cancellationStopsServicesInReverseOrder() async {
        await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await runServices(services, logger: logger) }
            group.cancelAll()
            let result = await group.nextResult()
            #expect(throws: CancellationError.self) { try result?.get() }
        }
        #expect(stopped == ["server", "controllers", "store"])
    }

    @Test("A service that fails shuts the others down in reverse order, and its error is thrown")
    func failureStopsOtherServices() async {
        let failing = NamedService.cancelling("failing") { throw StatusError(.conflict, "the store has moved") }
        let error = await #expect(throws: StatusError.self) {
            try await runServices([failing] + services, logger: logger)
        }
        #expect(error?.message == "the store has moved")
        #expect(stopped == ["server", "controllers", "store"])
    }

    @Test("A service that returns shuts the others down without an error")
    func completionStopsOtherServices() async throws {
        try await runServices(services + [NamedService.cancelling("done") {}], logger: logger)
        #expect(stopped == ["server", "controllers", "store"])
    }
}
