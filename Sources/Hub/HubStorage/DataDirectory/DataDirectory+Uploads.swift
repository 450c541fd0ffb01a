public import Console
public import Workers

extension DataDirectory {
    /// Returns the place for the console's uploads, without those that a crash has left behind.
    public func uploadArea(workers: Workers) async throws -> UploadArea {
        try await UploadArea(directory: path + "/uploads", files: files, workers: workers)
    }
}
