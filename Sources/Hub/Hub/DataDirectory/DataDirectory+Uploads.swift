import Console
import EffectsLinux

extension DataDirectory {
    /// Returns the place for the console's uploads, without those that a crash has left behind.
    func uploadArea() async throws -> UploadArea {
        try await UploadArea(directory: path + "/uploads", files: files, commands: SubprocessRunner())
    }
}
