/// The severity of a status, most urgent first.
///
/// The raw value is a CSS class that sets `--tone` (text and lines) and `--tone-soft` (backgrounds).
public enum Tone: String, Sendable, CaseIterable, Comparable {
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

    /// The symbol that tells the tones apart without their colours.
    public var icon: Icon {
        switch self {
        case .danger: .failure
        case .attention: .flag
        case .warning: .warning
        case .neutral: .neutral
        case .progress: .progress
        case .success: .success
        }
    }

    private var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }

    public static func < (left: Tone, right: Tone) -> Bool { left.rank < right.rank }
}
