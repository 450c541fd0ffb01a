public import Effects
import Glibc

/// Random bytes from the kernel, suitable for keys and tokens.
public struct SystemRandom: RandomSource {
    public init() {}

    public func bytes(_ count: Int) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
            while filled < count {
                let length = min(count - filled, Self.maximumLength)
                let result = getentropy(buffer.baseAddress.map { $0 + filled }, length)
                precondition(result == 0, "getentropy(3) failed")
                filled += length
            }
        }
    }

    /// The largest number of bytes that the kernel returns at a time.
    private static let maximumLength = 256
}
