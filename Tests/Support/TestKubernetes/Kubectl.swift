import CorbelAPI
import Foundation

/// The root of the package.
let packageDirectory = URL(fileURLWithPath: #filePath).appendingPathComponent("../../../..").standardized.path

/// The kubectl that `make tools` installs.
public enum Kubectl {
    /// The path of the program.
    ///
    /// - Throws: `notFound` if it is not installed.
    public static var path: String {
        get throws {
            let path = "\(packageDirectory)/.build/tools/kubectl"
            guard FileManager.default.isExecutableFile(atPath: path) else {
                throw StatusError(.notFound, "\(path) is missing. Run `make tools`.")
            }
            return path
        }
    }
}
