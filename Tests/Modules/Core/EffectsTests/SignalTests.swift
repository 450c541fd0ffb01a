import Effects
import Synchronization
import Testing

@Suite("Signal", .timeLimit(.minutes(1)))
struct SignalTests {
    @Test("A signal wakes all tasks that wait for it, and does not hold up later ones")
    func wakesAllWaiters() async {
        let signal = Signal()
        await withTaskGroup(of: Void.self) { group in
            for _ in 0..<3 { group.addTask { await signal.wait() } }
            signal.send()
        }
        signal.send()
        await signal.wait()
    }

    @Test("A cancelled task stops waiting, and the others continue to wait")
    func cancelledWaiterStops() async {
        let signal = Signal()
        let isSent = Mutex(false)
        await withTaskGroup(of: Bool.self) { group in
            group.addTask { @Sendable in
                await signal.wait()
                return isSent.withLock { $0 }
            }
            await withTaskGroup(of: Void.self) { cancelled in
                cancelled.addTask { await signal.wait() }
                cancelled.cancelAll()
            }
            isSent.withLock { $0 = true }
            signal.send()
            #expect(await group.next() == true)
        }
    }
}
