extension String {
    /// The path up to the last slash; `/` for a path at the root.
    public var parentDirectory: String {
        guard let slash = lastIndex(of: "/"), slash != startIndex else { return "/" }
        return String(self[..<slash])
    }
}
