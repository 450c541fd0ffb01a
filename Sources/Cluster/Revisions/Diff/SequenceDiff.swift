/// A comparison of two sequences, such as the lines of two texts or the words of two lines, in bounded time.
public struct SequenceDiff<Element: Hashable> {
    /// Consecutive elements that are either the same in both sequences, or replaced.
    public struct Run: Equatable {
        public var old: Range<Int>
        public var new: Range<Int>
        public var isChanged: Bool
    }

    /// The most elements that are compared exactly, which takes quadratic time at worst.
    private static var exactLimit: Int { 1000 }
    /// How often longer sequences are split. What is still too long then counts as replaced.
    private static var depthLimit: Int { 10 }

    public let old: [Element]
    public let new: [Element]
    /// Covers both sequences. Changed and unchanged runs alternate.
    public private(set) var runs: [Run] = []

    public init(from old: [Element], to new: [Element]) {
        self.old = old
        self.new = new
        compare(old[...], new[...], depth: 0)
    }

    private mutating func compare(_ old: ArraySlice<Element>, _ new: ArraySlice<Element>, depth: Int) {
        let head = zip(old, new).prefix { $0 == $1 }.count
        let tail = zip(old.dropFirst(head).reversed(), new.dropFirst(head).reversed()).prefix { $0 == $1 }.count
        let (left, right) = (old.dropFirst(head).dropLast(tail), new.dropFirst(head).dropLast(tail))
        append(old: head, new: head, isChanged: false)
        if left.count + right.count <= Self.exactLimit {
            compareExactly(Array(left), Array(right))
        } else if depth < Self.depthLimit, let anchor = Self.anchor(left, right) {
            compare(left[..<anchor.old], right[..<anchor.new], depth: depth + 1)
            compare(left[anchor.old...], right[anchor.new...], depth: depth + 1)
        } else {
            append(old: left.count, new: right.count, isChanged: true)
        }
        append(old: tail, new: tail, isChanged: false)
    }

    private mutating func compareExactly(_ old: [Element], _ new: [Element]) {
        var (removed, inserted) = (Set<Int>(), Set<Int>())
        for change in new.difference(from: old) {
            switch change {
            case .remove(let offset, _, _): removed.insert(offset)
            case .insert(let offset, _, _): inserted.insert(offset)
            }
        }
        var (left, right) = (0, 0)
        while left < old.count || right < new.count {
            let step = removed.contains(left) ? (1, 0) : inserted.contains(right) ? (0, 1) : (1, 1)
            append(old: step.0, new: step.1, isChanged: step.0 != step.1)
            left += step.0
            right += step.1
        }
    }

    /// Returns the positions of the element closest to the middle of `old` that occurs exactly once in each sequence.
    private static func anchor(_ old: ArraySlice<Element>, _ new: ArraySlice<Element>) -> (old: Int, new: Int)? {
        let left = Dictionary(grouping: old.indices) { old[$0] }
        let right = Dictionary(grouping: new.indices) { new[$0] }
        let middle = old.startIndex + old.count / 2
        let unique = old.indices.filter { left[old[$0]]?.count == 1 && right[old[$0]]?.count == 1 }
        guard let index = unique.min(by: { abs($0 - middle) < abs($1 - middle) }), let other = right[old[index]]?.first
        else { return nil }
        return (index, other)
    }

    private mutating func append(old: Int, new: Int, isChanged: Bool) {
        guard old + new > 0 else { return }
        let (left, right) = (runs.last?.old.upperBound ?? 0, runs.last?.new.upperBound ?? 0)
        let joined = runs.last?.isChanged == isChanged ? runs.popLast() : nil
        let start = (old: joined?.old.lowerBound ?? left, new: joined?.new.lowerBound ?? right)
        runs.append(Run(old: start.old..<left + old, new: start.new..<right + new, isChanged: isChanged))
    }
}
