import Dispatch
import Glibc
import Synchronization

/// Threads of their own for one kind of work, of which there can be a large backlog.
///
/// Swift's own threads run jobs in the order of their arrival, so a user's request would wait behind that backlog after
/// each of its suspensions. The kernel shares the processors between threads instead.
public final class WorkLane: TaskExecutor {
    private struct State {
        /// The jobs that wait: first those of `next` from its end, then those of `later` from its start.
        var next: [UnownedJob] = []
        var later: [UnownedJob] = []
        /// Each serial queue gets a thread when it has work.
        var idle: [DispatchQueue]
    }

    /// For the requests of hosts.
    public static let hosts = WorkLane("hosts")
    /// For a hub's controllers.
    public static let controllers = WorkLane("controllers")

    private let state: Mutex<State>

    private init(_ name: String) {
        let processors = max(2, sysconf(Int32(_SC_NPROCESSORS_ONLN)))
        state = Mutex(State(idle: (0..<processors).map { _ in DispatchQueue(label: "corbel.\(name)") }))
    }

    public func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        let queue = state.withLock { state in
            state.later.append(job)
            return state.idle.popLast()
        }
        guard let queue else { return }
        queue.async {
            while let job = self.nextJob(for: queue) { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
        }
    }

    /// Returns `nil` if no job waits. The queue is then idle.
    private func nextJob(for queue: DispatchQueue) -> UnownedJob? {
        state.withLock { state in
            if state.next.isEmpty {
                state.next.append(contentsOf: state.later.reversed())
                state.later.removeAll(keepingCapacity: true)
            }
            if state.next.isEmpty { state.idle.append(queue) }
            return state.next.popLast()
        }
    }
}
