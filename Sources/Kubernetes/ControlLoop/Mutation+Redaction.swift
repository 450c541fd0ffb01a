public import CorbelAPI

extension Mutation {
    /// The maximum length of a server's message, since some repeat the whole object.
    private static let messageLimit = 1000

    /// Returns the message of an error about this mutation, for a status or a log.
    ///
    /// An API server quotes the values that it rejects, and a manifest may contain sensitive variables, so the message
    /// about a manifest has those values removed.
    public func redactedMessage(of error: StatusError) -> String {
        guard case .applyManifest = self else { return String(error.message.prefix(Self.messageLimit)) }
        return String(error.messageWithoutValues.prefix(Self.messageLimit))
    }
}

extension StatusError {
    fileprivate var messageWithoutValues: String {
        guard causes.isEmpty else {
            return causes.map { "\($0.field): \($0.messageWithoutValue)" }.joined(separator: "; ")
        }
        // Server-side apply reports a line for each field: `.spec.port: expected numeric (int or float), got …`.
        return message.split(separator: "\n").map { line in
            String(line[..<(line.firstRange(of: ", got ")?.lowerBound ?? line.endIndex)])
        }.joined(separator: "\n")
    }
}

extension StatusError.Cause {
    /// The detail of a field error, `type: value: detail`, or its type if it ends with the value.
    fileprivate var messageWithoutValue: Substring {
        let parts: [Substring] = message.split(separator: ": ")
        guard let type = parts.first, let last = parts.last else { return "" }
        let endsWithValue =
            ["Duplicate value", "Not found"].contains(type) || (type == "Invalid value" && parts.count == 2)
        return endsWithValue ? type : last
    }
}
