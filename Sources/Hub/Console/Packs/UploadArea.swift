import CorbelAPI
public import Effects
import Packs
import Reports
import Revisions
import WebUI
public import Workers

/// Where the hub keeps uploads while it reads them. A bundle has to be verified before any of it is stored, and may
/// be larger than the memory, so it goes to a file first.
public struct UploadArea: Sendable {
    /// The free space that uploads leave for the hub's other data, in bytes.
    private static let reserve: Int64 = 1 << 30
    /// How many bytes are written at once.
    private static let blockSize = 4 << 20

    let files: any FileStore
    private let directory: String
    let workers: Workers

    /// Removes what an earlier process has left in the directory.
    ///
    /// - Parameters:
    ///   - directory: An absolute path that nothing else uses. It is created when it is needed.
    ///   - workers: Unpack archives.
    public init(directory: String, files: any FileStore, workers: Workers) async throws {
        if try await files.exists(directory) { try await files.remove(directory) }
        self.directory = directory
        self.files = files
        self.workers = workers
    }

    /// Reads a chart or a Palette pack.
    func pack(from upload: Upload, for project: String) async throws -> PackDraft {
        let bytes = try await upload.bytes(limit: Chart.sizeLimit)
        return try await PackDraft(archive: bytes, workers: workers.serving(project))
    }

    /// Writes an upload to a file, calls `body` with its path, and removes it.
    ///
    /// - Throws: ``FormError`` in place of an `EffectError`, with the upload's name in place of the path.
    func withFile<Value>(
        of upload: Upload, random: any RandomSource, _ body: (_ path: String) async throws -> Value
    ) async throws -> Value {
        let path = "\(directory)/\(random.uuid())"
        do {
            try await write(upload, to: path)
            let value = try await body(path)
            try await files.remove(path)
            return value
        } catch {
            try? await files.remove(path)
            guard let failure = error as? EffectError else { throw error }
            throw FormError(failure.message.replacing(path, with: upload.fileName), field: "file")
        }
    }

    private func write(_ upload: Upload, to path: String) async throws {
        try await files.makeDirectory(directory, mode: 0o700)
        var (block, isAtEnd) = ([UInt8](), false)
        while !isAtEnd {
            if let chunk = try await upload.next() { block += chunk } else { isAtEnd = true }
            guard isAtEnd || block.count >= Self.blockSize else { continue }
            guard try await files.freeBytes(at: directory) > Self.reserve else {
                let advice = "free some space there, or use `corbel bundle push`, which needs no copy of the file"
                throw EffectError(
                    .noSpace, "the hub's disk has less than \(ByteCount.text(Self.reserve)) left: \(advice)")
            }
            try await files.appendLazily(path, block, mode: 0o600)
            block.removeAll(keepingCapacity: true)
        }
    }
}

extension PageContext {
    /// Returns the form's project and file, if the user may add packs there. Nothing of the file has been read yet.
    func acceptUpload() async throws -> (project: String, upload: Upload, area: UploadArea) {
        let project = try form.required("project")
        guard await may("create", Pack.self, in: project) else {
            throw FormError("You may not add packs to this project.", field: "project")
        }
        guard let upload else { throw FormError("Choose a file.", field: "file") }
        guard let area = services.uploads else { throw StatusError(.serviceUnavailable, "this hub takes no uploads") }
        return (project, upload, area)
    }
}

extension FormError {
    /// Runs `body`, and shows an error whose hint names an option of the CLI at the checkbox with the same effect.
    static func offeringOverride<Value>(_ body: () async throws -> Value) async throws -> Value {
        do {
            return try await body()
        } catch let error as UserFacingError where error.hint.contains("--force") {
            let field = error.hint.contains("--force-conflicts") ? "take-over" : "replace"
            throw FormError("\(error.message). To overwrite it, select this and upload the file again.", field: field)
        }
    }
}
