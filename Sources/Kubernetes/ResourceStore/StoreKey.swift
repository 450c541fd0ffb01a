import APICore

/// The key of an object in a store: `/default/<group>/<resource>/<namespace>/<name>`.
///
/// Keys are compared and sorted by their UTF-8 bytes, regardless of Unicode equivalence: an `é` in one scalar and an
/// `é` in two are different keys. The same type serves as the prefix of a list or a watch. A prefix selects by bytes
/// alone: `/a/b` also selects `/a/bc`, so the prefix of a folder ends in a slash.
public struct StoreKey: Sendable {
    public let text: String

    public init(_ text: String) {
        var text = text
        text.makeContiguousUTF8()
        self.text = text
    }

    /// Creates a key from its bytes; `nil` if they are not valid UTF-8.
    public init?(utf8 bytes: some Sequence<UInt8>) {
        guard let text = String(checking: bytes) else { return nil }
        self.text = text
    }

    public var utf8: String.UTF8View { text.utf8 }

    public func hasPrefix(_ prefix: StoreKey) -> Bool {
        withBytes { bytes in
            prefix.withBytes { $0.count <= bytes.count && $0.elementsEqual(bytes.prefix($0.count)) }
        }
    }

    /// The first sequence of bytes that sorts after every key with this prefix, as the exclusive end of a range;
    /// `nil` if there is none, as for the empty prefix.
    public var prefixEnd: [UInt8]? {
        var end = Array(utf8)
        while let last = end.popLast() {
            if last < 0xFF { return end + [last + 1] }
        }
        return nil
    }

    func withBytes<Result>(_ body: (UnsafeBufferPointer<UInt8>) -> Result) -> Result {
        if let result = text.utf8.withContiguousStorageIfAvailable(body) { return result }
        return Array(text.utf8).withUnsafeBufferPointer(body)
    }
}

extension StoreKey: Hashable {
    public static func == (left: StoreKey, right: StoreKey) -> Bool {
        left.withBytes { left in right.withBytes { left.elementsEqual($0) } }
    }

    public func hash(into hasher: inout Hasher) {
        withBytes { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
    }
}

extension StoreKey: Comparable {
    public static func < (left: StoreKey, right: StoreKey) -> Bool {
        left.withBytes { left in right.withBytes { left.lexicographicallyPrecedes($0) } }
    }
}

extension StoreKey: ExpressibleByStringInterpolation, CustomStringConvertible {
    public init(stringLiteral value: String) { self.init(value) }

    public var description: String { text }
}
