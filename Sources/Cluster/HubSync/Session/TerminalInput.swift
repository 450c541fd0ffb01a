/// What a user's terminal sends to a shell. A frame is a type byte, the length of the rest in two bytes, and the rest.
/// Numbers are big-endian.
public enum TerminalInput: Sendable, Hashable {
    /// Type 0: at most 65,535 typed bytes.
    case keys([UInt8])
    /// Type 1: the new size, in two bytes each.
    case resize(columns: Int, rows: Int)

    public var frame: [UInt8] {
        func bytes(_ number: Int) -> [UInt8] { [number >> 8, number].map { UInt8(truncatingIfNeeded: $0) } }
        return switch self {
        case .keys(let keys): [0] + bytes(keys.count) + keys
        case .resize(let columns, let rows): [1, 0, 4] + bytes(columns) + bytes(rows)
        }
    }

    /// Finds the frames in a stream, wherever its chunks end.
    public struct Decoder: Sendable {
        private var pending: [UInt8] = []

        public init() {}

        /// Returns the frames that a chunk completes. It skips those of other types.
        public mutating func decode(_ chunk: [UInt8]) -> [TerminalInput] {
            var (rest, inputs) = ((pending + chunk)[...], [TerminalInput]())
            func number(at offset: Int) -> Int { rest.dropFirst(offset).prefix(2).reduce(0) { $0 << 8 | Int($1) } }
            while rest.count >= 3, case let length = number(at: 1), rest.count >= 3 + length {
                if rest.first == 0 { inputs.append(.keys(Array(rest.dropFirst(3).prefix(length)))) }
                if rest.first == 1, length == 4 { inputs.append(.resize(columns: number(at: 3), rows: number(at: 5))) }
                rest = rest.dropFirst(3 + length)
            }
            pending = Array(rest)
            return inputs
        }
    }
}
