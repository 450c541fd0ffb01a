/// The waves in which a change reaches a fleet: how many clusters it has reached by the end of each.
public struct RolloutWaves: Sendable, Hashable {
    private struct Limit: Sendable, Hashable {
        var value: Int
        var isPercentage: Bool
    }

    private let limits: [Limit]

    /// Reads a list such as `1,10,100%`; `nil` unless it consists of rising numbers and rising percentages.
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

    /// Returns how many clusters of a fleet the change has reached by the end of each wave. Percentages are rounded up.
    func counts(of total: Int) -> [Int] {
        limits.map { $0.isPercentage ? (total * $0.value + 99) / 100 : min($0.value, total) }
    }
}
