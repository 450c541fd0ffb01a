/// A regular expression that matches in time linear in the text, whatever the expression. Profiles are untrusted, and
/// a dozen characters can make a backtracking engine run for years.
///
/// The syntax is RE2's, which profiles use, without Unicode classes, `\b` and named POSIX classes. A pattern matches
/// if any part of the text does, as in Go's `MatchString`.
struct Pattern: Sendable {
    enum Instruction: Sendable {
        case set(ScalarSet)
        case split(Int, Int)
        case jump(Int)
        case start
        case end
        case match
    }

    /// The maximum number of instructions in a compiled pattern, since counted repetitions multiply.
    static let instructionLimit = 4000
    /// The budget of steps for matching all variables of a cluster: a fraction of a second. Each character takes one
    /// step for each instruction that is reached there, mostly a few, but up to ``instructionLimit``.
    static let stepLimit = 20_000_000

    private let program: [Instruction]

    /// - Throws: ``PatternError`` if the pattern is invalid, unsupported or too large.
    init(_ text: String) throws(PatternError) {
        var parser = PatternParser(text)
        var compiler = PatternCompiler()
        try compiler.append(try parser.parse())
        program = compiler.program + [.match]
    }

    /// Returns whether any part of the text matches; `nil` if the budget is exhausted.
    ///
    /// - Parameter steps: The remaining budget of steps.
    func matches(_ text: String, steps: inout Int) -> Bool? {
        let scalars = Array(text.unicodeScalars)
        var search = Search(program: program, end: scalars.count)
        defer { steps -= search.steps }
        var threads: [Int] = []
        for position in 0...scalars.count {
            // A match may start at any position.
            search.follow(0, at: position)
            if search.hasMatch { return true }
            guard position < scalars.count else { return false }
            guard search.steps < steps else { return nil }
            swap(&threads, &search.threads)
            search.threads.removeAll(keepingCapacity: true)
            for thread in threads {
                guard case .set(let set) = program[thread] else { continue }
                search.steps += set.ranges.count
                if set.contains(scalars[position]) { search.follow(thread + 1, at: position + 1) }
            }
        }
        return false
    }

    private struct Search {
        let program: [Instruction]
        /// The position after the last character.
        let end: Int
        /// The instructions that wait for the next character.
        var threads: [Int] = []
        var hasMatch = false
        /// The number of instructions followed and ranges compared.
        var steps = 0
        /// The last position at which each instruction was reached. It is followed only once there.
        private var reached: [Int]
        private var pending: [Int] = []

        init(program: [Instruction], end: Int) {
            self.program = program
            self.end = end
            reached = Array(repeating: -1, count: program.count)
        }

        /// Adds the instructions that are reachable from `start` without consuming a character.
        mutating func follow(_ start: Int, at position: Int) {
            pending.append(start)
            while let next = pending.popLast() {
                steps += 1
                if reached[next] == position { continue }
                reached[next] = position
                switch program[next] {
                case .set: threads.append(next)
                case .split(let first, let second): pending += [second, first]
                case .jump(let target): pending.append(target)
                case .start: if position == 0 { pending.append(next + 1) }
                case .end: if position == end { pending.append(next + 1) }
                case .match: hasMatch = true
                }
            }
        }
    }
}

/// The reason why Corbel does not accept a pattern.
struct PatternError: Error, Hashable {
    var message: String
}

/// A set of Unicode scalars.
struct ScalarSet: Sendable, Hashable {
    var ranges: [ClosedRange<UInt32>]
    var isNegated = false

    static let anyButNewline = ScalarSet(ranges: [0x0A...0x0A], isNegated: true)
    static let digits = ScalarSet(ranges: [0x30...0x39])
    static let words = ScalarSet(ranges: [0x30...0x39, 0x41...0x5A, 0x5F...0x5F, 0x61...0x7A])
    static let spaces = ScalarSet(ranges: [0x09...0x0A, 0x0C...0x0D, 0x20...0x20])

    static func one(_ scalar: Unicode.Scalar) -> ScalarSet { ScalarSet(ranges: [scalar.value...scalar.value]) }

    var negated: ScalarSet { ScalarSet(ranges: ranges, isNegated: !isNegated) }

    func contains(_ scalar: Unicode.Scalar) -> Bool { ranges.contains { $0.contains(scalar.value) } != isNegated }

    /// The set with both cases of its ASCII letters.
    var ignoringCase: ScalarSet {
        let folded = ranges.flatMap { range -> [ClosedRange<UInt32>] in
            [(0x41...0x5A, 0x20), (0x61...0x7A, -0x20)].compactMap { (letters: ClosedRange<UInt32>, offset: Int64) in
                guard range.overlaps(letters) else { return nil }
                let part = range.clamped(to: letters)
                return UInt32(Int64(part.lowerBound) + offset)...UInt32(Int64(part.upperBound) + offset)
            }
        }
        return ScalarSet(ranges: ranges + folded, isNegated: isNegated)
    }
}
