/// The error that every protocol in this module throws.
///
/// Callers branch on ``code``. The human-readable ``message`` names the path, program or service. Implementations
/// convert the errors of their platform to this type once. A cancelled task throws `CancellationError` instead.
public struct EffectError: Error, Sendable, Hashable {
    public enum Code: String, Sendable, Hashable, CaseIterable {
        /// The file, program, service or slot does not exist.
        case notFound
        /// An entry of that name exists already, or is of another kind, such as a directory in place of a file.
        case alreadyExists
        /// The disk or the quota is full.
        case noSpace
        /// The process lacks the permission, or the file system is read-only.
        case permission
        /// The resource is in use: a lock, a device, or a slot that is being written.
        case busy
        /// The content exceeds the caller's limit.
        case tooLarge
        /// The content is wrong, such as an image whose digest differs.
        case corrupt
        /// The call itself is invalid, for example because of a relative path.
        case invalid
        /// The operation took longer than the caller allowed.
        case timeout
        /// Any other error of the device or the system.
        case ioError
    }

    public var code: Code
    /// A sentence without a full stop.
    public var message: String

    public init(_ code: Code, _ message: String) {
        self.code = code
        self.message = message
    }
}

extension EffectError: CustomStringConvertible {
    public var description: String { message }
}
