import CorbelAPI
import Effects

/// A gzip file (RFC 1952) of many small members, each with its size in an extra field. Any gzip reads it as one stream.
/// Corbel expands one member at a time, so no archive can fill the memory or the disk.
enum GzipBlocks {
    /// The most bytes that a member expands to.
    static let blockSize = 4 << 20
    /// A header without a name and a time, up to the value of its extra field `CB`: the size of the rest, in 4 bytes.
    private static let header: [UInt8] = [0x1f, 0x8b, 8, 4, 0, 0, 0, 0, 0, 3, 8, 0, 0x43, 0x42, 4, 0]
    private static let plainHeaderSize = 10

    /// Returns the members with these bytes.
    static func compress(_ bytes: [UInt8], commands: any CommandRunner) async throws -> [UInt8] {
        var members: [UInt8] = []
        for start in stride(from: 0, to: bytes.count, by: blockSize) {
            let block = Array(bytes[start...].prefix(blockSize))
            let result = try await commands.run(Command("gzip", ["-n"], input: block, outputLimit: 2 * blockSize))
            guard result.isSuccess else {
                throw StatusError(.internalError, "gzip has failed: \(result.failureReason)")
            }
            let rest = result.output.dropFirst(plainHeaderSize)
            members += header + (0..<4).map { UInt8(truncatingIfNeeded: rest.count >> (8 * $0)) }
            members += rest
        }
        return members
    }

    /// Removes the first member from `bytes`, and returns its content; `nil` if the member is not complete.
    ///
    /// - Throws: `invalid` if the bytes have another format.
    static func expandFirst(of bytes: inout [UInt8], commands: any CommandRunner) async throws -> [UInt8]? {
        let start = header.count + 4
        guard bytes.count >= start else { return nil }
        let size = bytes[header.count..<start].reversed().reduce(0) { $0 << 8 | Int($1) }
        guard bytes.starts(with: header), size <= 2 * blockSize else {
            throw StatusError(.invalid, "the file is not the archive of a snapshot, or was packed again")
        }
        guard bytes.count >= start + size else { return nil }
        let member = Array(bytes.prefix(start + size))
        bytes.removeFirst(member.count)
        let result = try await commands.run(Command("gzip", ["-d"], input: member, outputLimit: blockSize + 1))
        guard result.isSuccess, result.output.count <= blockSize, !result.output.isEmpty else {
            throw StatusError(.invalid, "the archive is damaged: a block does not expand to 1 to \(blockSize) bytes")
        }
        return result.output
    }
}
