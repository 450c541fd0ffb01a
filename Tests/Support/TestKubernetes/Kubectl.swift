import CorbelAPI
import Foundation
import TestSupport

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
