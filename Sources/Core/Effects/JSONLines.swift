import APICore

/// Splits a stream of JSON values, such as the body of a watch, into its lines.
public struct JSONLines: Sendable {
    private var buffer: [UInt8] = []
    private var start = 0
    /// The position up to which there is no line break.
    private var searched = 0
    private let limit: Int

    /// - Parameter limit: The maximum length of a line.
    public init(limit: Int) { self.limit = limit }

    /// Adds the next bytes of the stream.
    ///
    /// - Throws: `requestEntityTooLarge` for a line that is longer than the limit.
    public mutating func append(_ chunk: [UInt8]) throws {
        if start > 0 {
            buffer.removeFirst(start)
            searched -= start
            start = 0
        }
        guard buffer.count + chunk.count <= limit else {
            throw StatusError(.requestEntityTooLarge, "the server sent a line of more than \(limit) bytes")
        }
        buffer += chunk
    }

    /// Returns the next complete line that is not empty, without its end.
    public mutating func next() -> [UInt8]? {
        while let end = buffer[searched...].firstIndex(of: UInt8(ascii: "\n")) {
            let line = Array(buffer[start..<end])
            start = end + 1
            searched = start
            if !line.isEmpty { return line }
        }
        searched = buffer.count
        return nil
    }
}
