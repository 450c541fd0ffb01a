extension String {
    /// The text without trailing line breaks.
    public var trimmingLineEnd: String { String(reversed().drop(while: \.isNewline).reversed()) }
}
