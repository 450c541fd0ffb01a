import Effects
import Glibc
import SystemPackage

extension EffectError {
    /// Creates the error of a system call with the message "cannot `action` `path`: reason".
    init(_ number: Errno, cannot action: String, _ path: String) {
        self.init(Self.code(of: number), "cannot \(action) \(path): \(number)")
    }

    /// Runs system calls on a path, and converts the errors that they throw.
    static func mapping<Value>(_ action: String, _ path: String, _ body: () throws -> Value) throws -> Value {
        do {
            return try body()
        } catch let number as Errno {
            throw EffectError(number, cannot: action, path)
        }
    }

    private static func code(of number: Errno) -> Code {
        switch number {
        case .noSuchFileOrDirectory, .notDirectory: .notFound
        // A call that does not follow links reports a symbolic link in place of a file as ELOOP.
        case .fileExists, .isDirectory, .tooManySymbolicLinkLevels, .directoryNotEmpty: .alreadyExists
        case .noSpace, .diskQuotaExceeded: .noSpace
        case .permissionDenied, .notPermitted, .readOnlyFileSystem: .permission
        case .resourceBusy, .textFileBusy, .wouldBlock: .busy
        case .fileTooLarge: .tooLarge
        case .fileNameTooLong, .invalidArgument: .invalid
        case .timedOut: .timeout
        default: .ioError
        }
    }
}

extension Errno {
    /// The error of the last failed system call in this thread.
    static var last: Errno { Errno(rawValue: errno) }

    /// Throws the last error if a system call returns -1; retries a call that was interrupted by a signal.
    @discardableResult
    static func check(_ call: () -> CInt) throws -> CInt {
        while true {
            let status = call()
            if status >= 0 { return status }
            let number = Errno.last
            if number != .interrupted { throw number }
        }
    }
}
