import APICore

/// Decrypts a stream in the age format. It returns only authenticated bytes, but they are complete only once `finish`
/// has returned. Both methods throw `invalid` if the key is wrong or the file is damaged.
public struct AgeDecryptor {
    private static let headerLimit = 64 << 10

    private let key: AgeKey
    private var start: [UInt8] = []
    private var payload: AgePayload?

    public init(_ key: AgeKey) { self.key = key }

    public mutating func update(_ bytes: [UInt8]) throws -> [UInt8] {
        if let plain = try payload?.update(bytes) { return plain }
        start += bytes
        let lastLine = start.prefix(Self.headerLimit).firstRange(of: AgeHeader.lastLine)
        guard let end = lastLine.map({ $0.upperBound + AgeHeader.macLength }) else {
            guard start.count < Self.headerLimit else { throw StatusError(.invalid, "the file has no age header") }
            return []
        }
        let firstChunk = end + AgePayload.nonceSize
        guard start.count >= firstChunk else { return [] }
        let fileKey = try AgeHeader.fileKey(in: Array(start[..<end]), with: key)
        payload = AgePayload(fileKey: fileKey, nonce: Array(start[end..<firstChunk]), isSealing: false)
        return try update(Array(start[firstChunk...]))
    }

    public mutating func finish() throws -> [UInt8] {
        guard let plain = try payload?.finish() else { throw StatusError(.invalid, "the file has no age header") }
        return plain
    }
}
