import Bundles
import CorbelAPI
import Digests
import Disruption
public import Effects
import HostDisk
import HostStorage
import LocalUI
import PKI

/// What a technician or the installer has brought to this host, until the hub has it.
///
///     ID.part        the one unfinished upload, whose length is its progress
///     bundle.tar     a complete bundle
///     backup.age     a complete backup of a hub
///     cluster.json   the definition of a cluster
public struct BundleInbox: Sendable {
    let dataDirectory: String
    let files: any FileStore

    public init(dataDirectory: String, files: any FileStore) {
        self.dataDirectory = dataDirectory
        self.files = files
    }

    var directory: String { dataDirectory + "/local/inbox" }
    var bundle: String { "\(directory)/\(DiskContent.bundleFile)" }
    var backup: String { directory + "/backup.age" }
    var definition: String { "\(directory)/\(DiskContent.clusterFile)" }

    /// Copies the bundle and the definition from an installer's directory, if it has them.
    public func load(from medium: String, commands: any CommandRunner) async throws {
        try await files.makeDirectory(directory, mode: 0o700)
        for name in [DiskContent.bundleFile, DiskContent.clusterFile] where try await files.exists("\(medium)/\(name)")
        {
            let result = try await commands.run(
                Command("cp", ["\(medium)/\(name)", directory], timeout: .seconds(7200)))
            guard result.isSuccess else { throw EffectError(.ioError, result.failureReason) }
        }
    }

    /// Stores a chunk if it continues the upload, and returns the offset of the next one.
    func append(_ chunk: UploadChunk, isBackup: Bool = false) async throws -> Int64 {
        let (bytes, size) = (chunk.bytes, chunk.size)
        let part = "\(directory)/\(SHA256Digest.hexadecimal(of: Array("\(size) \(chunk.file)".utf8))).part"
        var stored = Int64(try await files.entry(at: part)?.size ?? 0)
        if chunk.offset == stored, !bytes.isEmpty {
            if stored == 0, !isBackup { _ = try await keyFiles() }
            if stored == 0 { try await makeRoom(for: size) }
            try await files.append(part, bytes, mode: 0o600)
            stored += Int64(bytes.count)
        }
        guard stored == size else { return stored }
        do {
            if !isBackup { _ = try await signer(of: part) }
        } catch let error as StatusError {
            try await files.remove(part)
            throw error
        }
        try await files.rename(part, to: isBackup ? backup : bundle)
        return size
    }

    private func makeRoom(for size: Int64) async throws {
        try await files.makeDirectory(directory, mode: 0o700)
        for entry in try await files.list(directory) where entry.name.hasSuffix(".part") {
            try await files.remove("\(directory)/\(entry.name)")
        }
        // The registry needs as much again.
        let room = max(0, try await files.freeBytes(at: directory) - DiskBudget.reserve) / 2
        guard size > room else { return }
        throw StatusError(
            .requestEntityTooLarge,
            "size: the file has \(size) bytes, and this host has room for \(room): --since makes a smaller bundle"
        )
    }

    /// Returns the file of the trusted key that has signed a bundle. Throws `invalid` if there is none.
    func signer(of path: String) async throws -> String {
        var reason = ""
        for key in try await keyFiles() {
            let verifier = try SignatureVerifier(pem: PEM(bytes: try await files.read(key, limit: 64 << 10)))
            do {
                _ = try await AirGapBundle(path: path, files: files, verifier: verifier)
                return key
            } catch let error as EffectError where error.code == .corrupt || error.code == .invalid {
                reason = error.message.replacing(path, with: "the file")
            }
        }
        throw StatusError(.invalid, "bundle: must be complete, and signed with a key that this host trusts: \(reason)")
    }

    private func keyFiles() async throws -> [String] {
        let keys = StateStore(directory: dataDirectory, files: files).trustedKeyDirectory
        if try await files.exists(keys) {
            let paths = try await files.list(keys).filter { $0.name.hasSuffix(".pem") }.map { "\(keys)/\($0.name)" }
            if !paths.isEmpty { return paths }
        }
        throw StatusError(
            .invalid, "this host trusts no key, and so no bundle: copy the public key to \(keys)/bundle.pem")
    }
}
