import CorbelAPI

/// A bucket and a directory in it, as a path-style URL: `https://HOST[:PORT]/BUCKET[/PREFIX]`.
public struct S3Location: Sendable, Hashable, LosslessStringConvertible {
    let scheme: String
    /// The host, with its port if there is one.
    let host: String
    let bucket: String
    /// Empty, or ends with a slash.
    let prefix: String

    /// Returns `nil` unless `url` has this form, with only letters, digits and `._-` in its path.
    public init?(_ url: String) {
        let form = /(https?):\/\/([^\/@?#\s]+)\/([a-z0-9.-]+)((?:\/[A-Za-z0-9_-][A-Za-z0-9._-]*)*)\/?/
        guard ServerURL(url) != nil, let match = url.wholeMatch(of: form) else { return nil }
        scheme = String(match.1)
        host = String(match.2)
        bucket = String(match.3)
        prefix = match.4.isEmpty ? "" : "\(match.4.dropFirst())/"
    }

    public var description: String { "\(scheme)://\(host)/\(bucket)/\(prefix)" }
}
