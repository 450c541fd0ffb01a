/// The sizes of a fleet rollout's waves, as cumulative numbers or percentages of clusters.
public struct RolloutWaves: Sendable, Hashable {
    private struct Limit: Sendable, Hashable {
        var value: Int
        var isPercentage: Bool
    }

    private let limits: [Limit]

    /// Parses a list such as `1,10,100%`; `nil` unless it consists of increasing numbers and increasing percentages.
    public init?(_ text: String) {
        var limits: [Limit] = []
        for word in text.split(separator: ",", omittingEmptySubsequences: false) {
            let isPercentage = word.hasSuffix("%")
            let digits = isPercentage ? word.dropLast() : word
            let previous = limits.last { $0.isPercentage == isPercentage }?.value ?? 0
            guard digits.allSatisfy({ $0.isASCII && $0.isNumber }), let value = Int(digits), value > previous,
                !isPercentage || value <= 100
            else { return nil }
            limits.append(Limit(value: value, isPercentage: isPercentage))
        }
        self.limits = limits
    }

    /// Returns the cumulative number of clusters after each wave. Percentages are rounded up.
    func counts(of total: Int) -> [Int] {
        limits.map { $0.isPercentage ? (total * $0.value + 99) / 100 : min($0.value, total) }
    }
}
