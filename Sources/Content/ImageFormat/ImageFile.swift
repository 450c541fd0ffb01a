public import CorbelAPI
import Digests
public import Effects
import OCI
public import PKI

/// A SquashFS file system with a trailer that describes and signs it (`docs/decisions/image-files.md`).
///
///     file system
///     index       a ``ChunkIndex``, zeros so that the file's size is a multiple of 4096, and the inventory in JSON
///     footer      the header in JSON, padded with spaces (944 bytes)
///                 the Ed25519 signature of the magic and the padded header, or zeros (64 bytes)
///                 the magic: "corbel-image-v1\n" (16 bytes)
///
/// The header has the digests of the file system and of the index, so the signature covers the whole file. A value of
/// this type has only the footer. Its methods throw the `StatusError` `notAcceptable` for an image that fails.
public struct ImageFile: Sendable {
    /// The options of `mksquashfs` with which a file that has not changed yields the same chunks.
    public static let squashFSOptions = [
        "-comp", "gzip", "-Xcompression-level", "6", "-b", "32K", "-no-fragments", "-no-exports", "-mkfs-time", "0",
    ]

    static let magic = Array("corbel-image-v1\n".utf8)
    static let headerSize = 944
    static let signatureSize = 64
    static let footerSize = headerSize + signatureSize + magic.count
    static let alignment = 4096
    /// The largest size of an inventory in bytes.
    static let inventoryLimit = 1 << 20

    public let header: ImageHeader
    /// The ID of the key that the image claims to be signed with; `nil` if it is not signed.
    public let signer: String?
    /// The public key of ``signer``, for whoever decides to trust this image's key, such as the author of an installer.
    public let signerKey: SignatureVerifier?
    /// The whole file.
    public let bytes: ImageBytes

    private let footer: [UInt8]
    private let fileSystemDigest: Digest
    private let indexDigest: Digest
    private let indexRange: Range<Int64>
    private let inventorySize: Int64

    /// Reads the footer of a file, without verifying anything. Throws `notFound`, and `notAcceptable` if it has none.
    public static func read(at path: String, files: any FileReader) async throws -> ImageFile {
        guard let image = try await ImageFile(ImageBytes(path: path, files: files)) else {
            throw StatusError(
                .notAcceptable, "\(path) is not an image file, or is truncated: build it with `corbel image`")
        }
        return image
    }

    /// Reads the footer, without verifying anything. Returns `nil` if there is none, and throws if it is malformed.
    public init?(_ bytes: ImageBytes) async throws {
        let start = bytes.size - Int64(Self.footerSize)
        guard start >= 0 else { return nil }
        let footer = try await bytes.read(start..<bytes.size)
        guard Array(footer.suffix(Self.magic.count)) == Self.magic else { return nil }
        let stored = ImageHeaderFormat(json: (try? JSONValue(parsing: Array(footer.prefix(Self.headerSize)))) ?? [:])
        guard let header = ImageHeader(stored), let fileSystemDigest = Digest(stored.fileSystemDigest),
            let indexDigest = Digest(stored.indexDigest), let size = stored.fileSystemBytes, (0...start).contains(size),
            start - size <= Int64(ChunkIndex.sizeLimit + Self.alignment)
        else { throw Self.damage("its header is malformed") }
        self.header = header
        self.bytes = bytes
        self.footer = footer
        self.fileSystemDigest = fileSystemDigest
        self.indexDigest = indexDigest
        signer = stored.signer.map { $0.filter(\.isHexDigit) }
        signerKey = stored.signerKey.flatMap { try? SignatureVerifier(pem: PEM(text: $0)) }
        indexRange = size..<start
        inventorySize = stored.inventoryBytes
    }

    /// The size of the whole file in bytes.
    public var size: Int64 { bytes.size }

    /// Checks that one of `keys` has signed the header; without keys, any image passes. Only ``verifyContent()`` shows
    /// that the rest of the file belongs to the header.
    public func verify(trusting keys: [SignatureVerifier]) throws {
        if keys.isEmpty { return }
        guard let signer else {
            throw StatusError(.notAcceptable, "the image is not signed, but has to be: build it with --key")
        }
        guard let key = keys.first(where: { $0.keyID == signer }) else {
            let trusted = keys.map { String($0.keyID.prefix(12)) }.joined(separator: ", ")
            throw StatusError(
                .notAcceptable,
                "the image is signed with the key \(signer.prefix(12)), but only \(trusted) may sign: "
                    + "build it with a trusted key, or add its key to the trusted ones")
        }
        let signature = Array(footer.dropFirst(Self.headerSize).prefix(Self.signatureSize))
        guard key.isValid(signature, for: Self.magic + footer.prefix(Self.headerSize)) else {
            throw StatusError(.notAcceptable, "the image's signature is wrong: it was changed after it was signed")
        }
    }

    /// Checks the header against the key that the header itself names. That finds a header that was changed after it
    /// was signed, but says nothing about who has signed it.
    public func verifyOwnSignature() throws {
        guard signer == signerKey?.keyID else { throw Self.damage("its header is malformed") }
        try verify(trusting: [signerKey].compactMap(\.self))
    }

    /// Reads the whole file, and checks that file system and index have the digests in the header.
    public func verifyContent() async throws {
        _ = try await trailer()
        var hash = SHA256Digest()
        try await bytes.forEachBlock(in: 0..<indexRange.lowerBound) { hash.update($0) }
        guard hash.prefixed == fileSystemDigest.description else {
            throw Self.damage("its file system has the digest \(hash.prefixed), not \(fileSystemDigest)")
        }
    }

    /// Reads the list of the image's software, without verifying it.
    public func inventory() async throws -> ImageInventory { try await inventory { try await bytes.read($0) } }

    /// Reads the list of the image's software, and checks that one of `keys` has signed it.
    public func inventory(trusting keys: [SignatureVerifier]) async throws -> ImageInventory {
        try verify(trusting: keys)
        let signed = try await trailer().bytes.dropLast(footer.count)
        return try await inventory { Array(signed.suffix($0.count)) }
    }

    private func inventory(reading read: (Range<Int64>) async throws -> [UInt8]) async throws -> ImageInventory {
        if inventorySize == 0 { return ImageInventory() }
        let end = indexRange.upperBound
        guard (0...Int64(min(Self.inventoryLimit, indexRange.count))).contains(inventorySize) else {
            throw Self.damage("its header is malformed")
        }
        let encoded = try await read(end - inventorySize..<end)
        guard let json = try? JSONValue(parsing: encoded) else { throw Self.damage("its inventory is malformed") }
        return ImageInventory(json: json)
    }

    /// Reads the index, and checks it against the header. Returns it with all the bytes after the file system.
    func trailer() async throws -> (index: ChunkIndex, bytes: [UInt8]) {
        let encoded = try await bytes.read(indexRange)
        guard Digest(of: encoded) == indexDigest,
            let index = ChunkIndex(encoded: encoded, covering: indexRange.lowerBound)
        else { throw Self.damage("its index does not match its header") }
        return (index, encoded + footer)
    }

    private static func damage(_ detail: String) -> StatusError {
        StatusError(.notAcceptable, "the image is damaged or was changed: \(detail); build and push it again")
    }
}
