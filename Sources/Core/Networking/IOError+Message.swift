import Glibc
import NIOCore

extension IOError {
    /// The system's words, such as `No route to host`. The error's own description starts with a function of SwiftNIO.
    var systemMessage: String { String(cString: strerror(errnoCode)) }
}
