import Foundation
import ResourceStore

/// A range of keys by their bytes: from `lower` up to, but not including, `upper`.
struct KeyRange: Sendable {
    var lower: Data
    var upper: Data

    /// The keys with a prefix that come after `key`.
    init(_ prefix: StoreKey, after key: StoreKey? = nil) {
        let start = Data(prefix.utf8)
        // A key followed by a zero byte is its immediate successor.
        let next = key.map { Data($0.utf8) + [0] }
        lower = next.map { start.lexicographicallyPrecedes($0) ? $0 : start } ?? start
        // No key contains the byte 0xFF, which does not occur in UTF-8.
        upper = Data(prefix.prefixEnd ?? [0xFF])
    }
}
