public import CorbelAPI

extension Mutation {
    /// The maximum length of a server's message, since some repeat the whole object.
    private static let messageLimit = 1000

    /// Returns the message of an error about this mutation, for a status or a log.
    ///
    /// An API server quotes the values that it rejects, so the message about a manifest has those values removed. A
    /// webhook may quote them anywhere, so the manifest's secret values are masked as well.
    public func redactedMessage(of error: StatusError) -> String {
        guard case .applyManifest(_, _, let secrets) = self else {
            return String(error.message.prefix(Self.messageLimit))
        }
        return String(error.masking(secrets).messageWithoutValues.prefix(Self.messageLimit))
    }
}

extension String {
    /// Returns the text without the secrets, whether it has them as they are, escaped, or to or from Base64.
    public func masking(_ secrets: [String]) -> String {
        let decoded = secrets.compactMap { Base64.decode($0).map { String(repairing: $0) } }
        let forms = (secrets + decoded).flatMap { text -> [String] in
            [text, String(JSONValue.string(text).encodedText.dropFirst().dropLast()), Base64.encode(Array(text.utf8))]
        }
        // The longest first, because one value may contain another.
        return forms.filter { !$0.isEmpty }.sorted { $0.utf8.count > $1.utf8.count }
            .reduce(self) { $0.replacing($1, with: "***") }
    }
}

extension StatusError {
    fileprivate func masking(_ secrets: [String]) -> StatusError {
        var masked = self
        masked.message = message.masking(secrets)
        for index in causes.indices { masked.causes[index].message = causes[index].message.masking(secrets) }
        return masked
    }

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
