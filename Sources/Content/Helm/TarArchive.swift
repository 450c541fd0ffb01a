import CorbelAPI
public import Effects
import OCI

/// The regular files of a gzip-compressed tar archive, in memory. Nothing is ever extracted to a disk.
///
/// Source: POSIX, "pax", with GNU's long names.
public struct TarArchive: Sendable, Hashable {
    /// The largest size after decompression, in bytes. It is Helm's limit for a chart.
    static let sizeLimit = 100 << 20
    private static let fileLimit = 20_000
    /// The maximum length of a path in bytes.
    private static let pathLimit = 1024

    /// What an archive and the archives within it may still produce.
    struct Budget {
        var bytes = sizeLimit
        var files = fileLimit
    }

    /// The content of each file by its path.
    public var files: [String: [UInt8]]

    public init(files: [String: [UInt8]] = [:]) { self.files = files }

    /// Returns the archive without times, owners or modes and in the order of the paths, so that the same files give
    /// the same bytes.
    public func compressed(by commands: any CommandRunner) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        for (path, content) in files.sorted(by: { $0.key < $1.key }) {
            if path.utf8.count > 100 { bytes += Self.record("././@LongLink", type: "L", Array(path.utf8) + [0]) }
            bytes += Self.record(path, type: "0", content)
        }
        return try await Self.gzip("--no-name", bytes + [UInt8](repeating: 0, count: 2 * TarHeader.blockSize), commands)
    }

    private static func record(_ path: String, type: Character, _ content: [UInt8]) -> [UInt8] {
        var header = TarHeader(name: path, size: Int64(content.count))
        header.type = type
        return header.block + content + [UInt8](repeating: 0, count: header.padding)
    }

    private static func gzip(_ option: String, _ input: [UInt8], _ commands: any CommandRunner) async throws -> [UInt8]
    {
        let result = try await commands.run(Command("gzip", [option], input: input, outputLimit: sizeLimit))
        guard !result.isTruncated else { throw tooLarge }
        guard result.isSuccess else { throw StatusError(.invalid, "the archive is damaged: \(result.failureReason)") }
        return result.output
    }
}

extension TarArchive {
    /// - Throws: `invalid` if the bytes are not such an archive, or if it is too large.
    public init(compressed: [UInt8], commands: any CommandRunner) async throws {
        var budget = Budget()
        try await self.init(compressed: compressed, within: &budget, commands: commands)
    }

    init(compressed: [UInt8], within budget: inout Budget, commands: any CommandRunner) async throws {
        self.init()
        var rest = try await Self.gzip("--decompress", compressed, commands)[...]
        budget.bytes -= rest.count
        guard budget.bytes >= 0 else { throw Self.tooLarge }
        var longName: ArraySlice<UInt8>?
        while let first = rest.first, first != 0 {
            let block = Array(rest.prefix(TarHeader.blockSize))
            rest = rest.dropFirst(block.count)
            guard let header = TarHeader(block), header.size <= rest.count else {
                throw StatusError(.invalid, "the archive is damaged, or is not a tar archive")
            }
            let content = rest.prefix(Int(header.size))
            rest = rest.dropFirst(content.count + header.padding)
            if header.type == "0" {
                budget.files -= 1
                guard budget.files >= 0 else { throw Self.tooLarge }
                let path = longName.map { String(repairing: $0.prefix { $0 != 0 }) } ?? header.name
                try Self.check(path: path)
                files[path] = Array(content)
            }
            longName =
                header.type == "L" ? content : header.type == "x" ? TarHeader.value(of: "path", in: content) : nil
        }
    }

    private static var tooLarge: StatusError {
        StatusError(
            .invalid, "the archive has more than \(sizeLimit >> 20) MiB of files, or more than \(fileLimit) files")
    }

    /// Throws `invalid` for a path that would take much memory, or much time to compare.
    static func check(path: String) throws {
        let marks = path.unicodeScalars.lazy.filter { !$0.isASCII && $0.properties.isGraphemeExtend }
        guard path.utf8.count > pathLimit || marks.count > 30 else { return }
        let start = String(repairing: path.utf8.prefix(60))
        throw StatusError(
            .invalid, "the archive has a path of more than \(pathLimit) bytes or 30 combining marks: \(start)…")
    }
}
