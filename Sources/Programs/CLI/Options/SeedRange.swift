import ArgumentParser

/// A closed range of seeds, such as `1..1000`. `1..` has no upper bound.
struct SeedRange: ExpressibleByArgument {
    var range: ClosedRange<UInt64>

    var isOpen: Bool { range.upperBound == .max }

    init?(argument: String) {
        let ends = argument.split(separator: "..", maxSplits: 1, omittingEmptySubsequences: false)
        guard ends.count == 2, let first = UInt64(ends[0]), let last = ends[1].isEmpty ? .max : UInt64(ends[1]),
            first <= last
        else { return nil }
        range = first...last
    }
}
