import Effects
import EffectsLinux
import Helm

/// Packaged charts for tests.
enum SampleChart {
    /// - Parameter files: Further files, by their paths within the chart.
    static func package(
        _ name: String, version: String = "1.0.0", _ files: [String: String] = [:]
    ) async throws -> [UInt8] {
        var archive = TarArchive()
        archive.files["\(name)/Chart.yaml"] = Array("{apiVersion: v2, name: \(name), version: \(version)}".utf8)
        for (path, text) in files { archive.files["\(name)/\(path)"] = Array(text.utf8) }
        return try await archive.compressed(by: SubprocessRunner())
    }
}
