// Swift normalizes text to compare or to hash it, in a time that grows with the square of a run of combining marks. One
// megabyte of marks takes an hour. Bytes therefore become a `String` only through these initializers.
//
// Source: UAX #15, section 13, "Stream-Safe Text Format", which allows runs of 30.
extension String {
    /// The longest run of combining marks, joiners and halves of flags in a stream-safe text.
    public static let markLimit = 128

    /// Decodes UTF-8. Invalid bytes, and the marks of a run beyond ``markLimit``, become U+FFFD.
    public init(repairing bytes: some Collection<UInt8>) {
        self = String(decoding: bytes, as: UTF8.self).streamSafe
    }

    /// Decodes UTF-8; returns `nil` if the bytes are invalid or the text is not stream-safe.
    public init?(checking bytes: some Sequence<UInt8>) {
        guard let text = String(validating: bytes, as: UTF8.self), text.isStreamSafe else { return nil }
        self = text
    }

    /// Whether the text has no run beyond ``markLimit``. The check takes linear time.
    public var isStreamSafe: Bool {
        if utf8.count <= Self.markLimit || utf8Span.isKnownASCII { return true }
        var run = 0
        for scalar in unicodeScalars {
            run = scalar.continuesCharacter ? run + 1 : 0
            if run > Self.markLimit { return false }
        }
        return true
    }

    /// The text with one U+FFFD in place of the marks of each run beyond ``markLimit``.
    public var streamSafe: String {
        if isStreamSafe { return self }
        var (kept, run) = (UnicodeScalarView(), 0)
        for scalar in unicodeScalars {
            run = scalar.continuesCharacter ? run + 1 : 0
            if run <= Self.markLimit + 1 { kept.append(run <= Self.markLimit ? scalar : "\u{FFFD}") }
        }
        return String(kept)
    }
}

extension Unicode.Scalar {
    /// Whether normalization may reorder the scalar, or finding the start of its character has to look back.
    fileprivate var continuesCharacter: Bool {
        guard value >= 0x300 else { return false }
        return value == 0x200D || (0x1F1E6...0x1F1FF).contains(value) || properties.isGraphemeExtend
            || properties.canonicalCombiningClass != .notReordered
    }
}

extension StatusError {
    /// The error for a request whose text is not stream-safe.
    public static let tooManyMarks = StatusError(
        .badRequest, "a text has more than \(String.markLimit) combining marks in a row")
}
