import Synchronization

/// Runs two operations as simultaneously as two threads can, to provoke race conditions.
public func runConcurrently(_ one: @escaping @Sendable () -> Void, _ other: @escaping @Sendable () -> Void) async {
    let start = Start()
    async let first: Void = start.run(one)
    async let second: Void = start.run(other)
    _ = await (first, second)
}

private final class Start: Sendable {
    private let ready = Atomic(0)

    func run(_ body: () -> Void) {
        ready.add(1, ordering: .relaxed)
        // The wait is bounded: on a single thread, the other operation cannot start.
        for _ in 0..<10_000 where ready.load(ordering: .relaxed) < 2 {}
        body()
    }
}
