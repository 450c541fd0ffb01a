import APICore
import Crypto
import FoundationEssentials

/// The payload of a file in the age format: numbered chunks, of which the last is marked, so that none can be moved
/// or left out.
struct AgePayload {
    static let nonceSize = 16
    private static let chunkSize = 64 << 10
    private static let tagSize = 16

    private let key: SymmetricKey
    private let isSealing: Bool
    private var counter: UInt64 = 0
    private var pending: [UInt8] = []

    init(fileKey: [UInt8], nonce: [UInt8], isSealing: Bool) {
        key = AgeHeader.derive(fileKey, salt: nonce, "payload")
        self.isSealing = isSealing
    }

    /// Converts all chunks but the last: only more bytes show that a full chunk is not the last.
    mutating func update(_ bytes: [UInt8]) throws -> [UInt8] {
        let size = Self.chunkSize + (isSealing ? 0 : Self.tagSize)
        let input = pending + bytes
        var (output, start) = ([UInt8](), 0)
        while input.count - start > size {
            output += try convert(Array(input[start..<start + size]), isLast: false)
            start += size
        }
        pending = Array(input[start...])
        return output
    }

    mutating func finish() throws -> [UInt8] { try convert(pending, isLast: true) }

    private mutating func convert(_ chunk: [UInt8], isLast: Bool) throws -> [UInt8] {
        let number = withUnsafeBytes(of: counter.bigEndian) { Array($0) }
        let nonce: [UInt8] = [0, 0, 0] + number + [isLast ? 1 : 0]
        counter += 1
        if isSealing {
            let box = try ChaChaPoly.seal(chunk, using: key, nonce: .init(data: nonce))
            return Array(box.combined.dropFirst(nonce.count))
        }
        // Only an empty file has an empty chunk.
        guard chunk.count > Self.tagSize || counter == 1,
            let plain = try? ChaChaPoly.open(ChaChaPoly.SealedBox(combined: nonce + chunk), using: key)
        else {
            throw StatusError(.invalid, "the file is damaged or incomplete in chunk \(counter)")
        }
        return Array(plain)
    }
}
