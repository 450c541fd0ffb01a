/// The severity of a status, most urgent first. The raw value is a CSS class that sets a colour and a symbol.
enum Tone: String, Sendable, CaseIterable, Comparable {
    /// Something has failed.
    case danger
    /// An operator must decide.
    case attention
    /// Available, but degraded.
    case warning
    /// Unknown or inactive.
    case neutral
    case progress
    case success

    private var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }

    static func < (left: Tone, right: Tone) -> Bool { left.rank < right.rank }
}
