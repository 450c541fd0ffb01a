public import CorbelAPI
import Digests
public import Effects
public import OCI
public import PKI

extension ImageFile {
    /// Appends the trailer to a file system that `mksquashfs` has made with ``squashFSOptions``.
    ///
    /// - Parameter key: Signs the image; with `nil`, only hosts without trusted keys accept it.
    /// - Returns: The digest of the whole file.
    /// - Throws: `notAcceptable` if name and version do not fit into the header, or the file is too large for an index.
    @discardableResult
    public static func seal(
        at path: String, header: ImageHeader, inventory: ImageInventory? = nil, key: Signer?, files: any FileStore
    ) async throws -> Digest {
        let fileSystem = try await ImageBytes(path: path, files: files)
        var (hash, chunker) = (SHA256Digest(), Chunker())
        try await fileSystem.forEachBlock(in: 0..<fileSystem.size) { block in
            hash.update(block)
            chunker.add(block)
        }
        var index = chunker.finish().encoded
        let listed = inventory?.json.encoded ?? []
        guard listed.count <= inventoryLimit else {
            throw StatusError(
                .notAcceptable,
                "the names of the image's programs and kernel modules take \(listed.count) bytes, but at most "
                    + "\(inventoryLimit) fit into its inventory")
        }
        guard index.count + listed.count <= ChunkIndex.sizeLimit else {
            throw StatusError(.notAcceptable, "\(path) has \(fileSystem.size) bytes, which is too large for an image")
        }
        let excess = (Int(fileSystem.size) + index.count + listed.count + footerSize) % alignment
        index += [UInt8](repeating: 0, count: (alignment - excess) % alignment)
        index += listed

        var stored = header.stored
        stored.fileSystemBytes = Int64(fileSystem.size)
        stored.fileSystemDigest = hash.prefixed
        stored.indexDigest = SHA256Digest.prefixed(of: index)
        stored.inventoryBytes = Int64(listed.count)
        stored.signer = try key?.verifier.keyID
        stored.signerKey = try key?.verifier.pem.text
        let trailer = try index + footer(with: stored.json.encoded, signedBy: key)
        try await files.append(path, trailer, mode: 0o644)
        hash.update(trailer)
        guard let digest = Digest(hash.prefixed) else { preconditionFailure("SHA-256 yields a valid digest") }
        return digest
    }

    private static func footer(with json: [UInt8], signedBy key: Signer?) throws -> [UInt8] {
        guard json.count <= headerSize else {
            throw StatusError(
                .notAcceptable, "the image's name and version are \(json.count - headerSize) bytes too long")
        }
        let header = json + [UInt8](repeating: UInt8(ascii: " "), count: headerSize - json.count)
        let signature = try key?.sign(magic + header) ?? [UInt8](repeating: 0, count: signatureSize)
        return header + signature + magic
    }
}
