import CorbelAPI

extension SeededGenerator {
    /// Returns a number from 0 up to, but not including, 1.
    mutating func fraction() -> Double { Double(next() >> 11) / Double(UInt64(1) << 53) }

    /// Returns `true` with a probability from 0 to 1.
    mutating func bool(probability: Double) -> Bool { fraction() < probability }

    /// Returns a duration from a range, to the millisecond.
    mutating func duration(_ range: ClosedRange<Duration>) -> Duration {
        let (low, high) = (range.lowerBound.milliseconds, range.upperBound.milliseconds)
        return .milliseconds(low + Int64(next() % UInt64(high - low + 1)))
    }

    /// Returns one of the elements; `nil` if there are none.
    mutating func pick<Element>(_ elements: [Element]) -> Element? {
        elements.isEmpty ? nil : elements[Int(next() % UInt64(elements.count))]
    }
}

extension Duration {
    var milliseconds: Int64 { components.seconds * 1000 + components.attoseconds / 1_000_000_000_000_000 }
}
