// Swift compares strings by Unicode's canonical equivalence: `é` in one code point equals `é` in two. Documents,
// digests and stores distinguish them, and so do these comparisons.
extension String {
    func hasSameBytes(as other: String) -> Bool {
        // Most strings differ in length, and `==` is a comparison of memory if both are ASCII, as nearly all are. A
        // non-ASCII string that equals an ASCII one has more bytes; two non-ASCII strings are compared byte by byte.
        guard utf8.count == other.utf8.count, self == other else { return false }
        return utf8Span.isKnownASCII || utf8.elementsEqual(other.utf8)
    }

    /// Whether this string's UTF-8 sorts before that of `other`, which is how stores and Go's encoder order keys.
    func precedesInBytes(_ other: String) -> Bool {
        // Every field access compares keys, and buffers are about four times as fast as the views.
        let result = utf8.withContiguousStorageIfAvailable { left in
            other.utf8.withContiguousStorageIfAvailable { right in left.precedes(right) }
        }
        return (result ?? nil) ?? utf8.lexicographicallyPrecedes(other.utf8)
    }
}

extension UnsafeBufferPointer<UInt8> {
    fileprivate func precedes(_ other: Self) -> Bool {
        var index = 0
        while index < count, index < other.count {
            if self[index] != other[index] { return self[index] < other[index] }
            index += 1
        }
        return count < other.count
    }
}
