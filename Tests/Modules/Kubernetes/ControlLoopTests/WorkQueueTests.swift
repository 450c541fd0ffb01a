import ControlLoop
import CorbelAPI
import Testing

@Suite struct WorkQueueTests {
    @Test("A key that is added twice is handed out once")
    func deduplicatesKeys() {
        var queue = WorkQueue()
        queue.add(key("a"))
        queue.add(key("b"))
        queue.add(key("a"))
        #expect(queue.next(now: second(0)) == key("a"))
        #expect(queue.next(now: second(0)) == key("b"))
        #expect(queue.next(now: second(0)) == nil)
    }

    @Test("A key added while it is in progress is handed out again only when it is done")
    func serializesEachKey() {
        var queue = WorkQueue()
        queue.add(key("a"))
        #expect(queue.next(now: second(0)) == key("a"))
        queue.add(key("a"))
        #expect(queue.next(now: second(0)) == nil)
        queue.done(key("a"))
        #expect(queue.next(now: second(0)) == key("a"))
        queue.done(key("a"))
        #expect(queue.next(now: second(0)) == nil)
    }

    @Test("A preferred key overtakes a backlog, for a minute")
    func prefersKey() {
        var queue = WorkQueue()
        for number in 0..<500 { queue.add(key("\(number)")) }
        queue.prefer(key("400"), now: second(0))
        for (moment, expected) in [(0, "400"), (59, "400"), (60, "0")] {
            let next = queue.next(now: second(Int64(moment)))
            #expect(next == key(expected))
            if let next { queue.done(next) }
            queue.add(key("400"))
        }
        #expect(Array(AnyIterator { queue.next(now: second(60)) }).count == 499)
    }

    @Test("A delayed key is handed out at the earliest of its times")
    func earliestDelayWins() {
        var queue = WorkQueue()
        queue.add(key("late"), at: second(20))
        queue.add(key("soon"), at: second(30))
        queue.add(key("soon"), at: second(10))
        queue.add(key("soon"), at: second(40))
        #expect(queue.nextDue == second(10))
        #expect(queue.next(now: second(9)) == nil)
        #expect(queue.next(now: second(10)) == key("soon"))
        #expect(queue.next(now: second(100)) == key("late"))
        #expect(queue.next(now: second(100)) == nil)
    }

    @Test("Delayed keys are handed out in the order of their times")
    func ordersDelayedKeys() {
        var queue = WorkQueue()
        for index in 0..<100 { queue.add(key("k\(index)"), at: second(Int64((index * 37) % 101))) }
        var seen: [ObjectKey] = []
        for moment in 0...101 {
            while let next = queue.next(now: second(Int64(moment))) { seen.append(next) }
        }
        let expected = (0..<100).sorted { ($0 * 37) % 101 < ($1 * 37) % 101 }.map { key("k\($0)") }
        #expect(seen == expected)
    }

    @Test("A full queue drops keys and reports the overflow")
    func reportsOverflow() {
        var queue = WorkQueue(limit: 2)
        for name in ["a", "b", "c"] { queue.add(key(name)) }
        #expect(queue.count == 2)
        #expect(queue.hasOverflowed)
    }
}

@Suite struct BackoffTests {
    @Test(
        "Each failure doubles the delay up to the limit",
        arguments: [(1, 1), (2, 2), (3, 4), (6, 32), (7, 60), (1_000_000, 60)])
    func doublesUpToLimit(failures: Int, seconds: Int) {
        let backoff = Backoff(base: .seconds(1), limit: .seconds(60))
        #expect(backoff.delay(failures: failures, random: 0) == .seconds(seconds))
    }

    @Test("Jitter shortens the delay by at most its configured share")
    func boundsJitter() {
        let backoff = Backoff(base: .seconds(8), limit: .seconds(60), jitter: 0.5)
        #expect(backoff.delay(failures: 1, random: 0.5) == .seconds(6))
    }
}
