extension [String] {
    /// The first ten names, and the number of those left out.
    public var abridged: String {
        let omitted = count - 10
        return prefix(10).joined(separator: ", ") + (omitted > 0 ? " and \(omitted) more" : "")
    }
}
