extension APIRequest {
    /// Returns the bytes that the header `Range` selects of some content, which may be none; `nil` if it is not a
    /// single range, in which case the whole content is sent (RFC 9110, section 14.2).
    public func byteRange(size: Int64) -> Range<Int64>? {
        guard let match = header("range")?.wholeMatch(of: /bytes=([0-9]{0,18})-([0-9]{0,18})/) else { return nil }
        switch (Int64(match.1), Int64(match.2)) {
        case (nil, nil): return nil
        case (nil, let suffix?): return max(0, size - suffix)..<size
        case (let first?, let last): return first..<max(first, min(size, (last ?? size) + 1))
        }
    }
}
