public import Administration
import CorbelAPI
import Storage

extension HubBackupPolicy {
    private static let ranges = ["intervalMinutes": 0...44_640, "keep": 1...100]
    private static let lengths = ["bucket": 512, "credentials": 8 << 10, "ca": 256 << 10]

    /// - Throws: `invalid` for a field that is unknown or out of bounds. Texts are not repeated, as they may be secret.
    public init(validating body: [UInt8]) throws {
        guard let json = try? JSONValue(parsing: body), let members = json.objectValue else {
            throw StatusError(.badRequest, "the body is not a JSON object")
        }
        for (name, value) in members {
            if let problem = Self.problem(of: value, as: name) {
                throw StatusError(.invalid, "\(name.prefix(64)): \(problem)")
            }
        }
        self.init(json: json)
        guard self.bucket != nil || self.credentials == nil && self.ca == nil else {
            throw StatusError(.invalid, "bucket: is required with credentials or a CA")
        }
    }

    private static func problem(of value: JSONValue, as name: String) -> String? {
        if let range = ranges[name] {
            guard value.intValue.map(range.contains) != true else { return nil }
            let given = value.intValue?.description ?? "the value"
            return "\(given) is not a number from \(range.lowerBound) to \(range.upperBound)"
        }
        if let limit = lengths[name] {
            let isValid = value.stringValue.map { $0.utf8.count <= limit && $0.utf8.allSatisfy { $0 < 0x80 } }
            return isValid == true ? nil : "must be a text of at most \(limit) ASCII characters"
        }
        if name == "withoutRegistry" { return value.boolValue == nil ? "must be true or false" : nil }
        return "is not one of intervalMinutes, keep, withoutRegistry, bucket, credentials and ca"
    }

    /// Returns `nil` if the policy has no bucket.
    func bucketConfiguration() throws -> BucketConfiguration? {
        guard let url = self.bucket else { return nil }
        guard let location = S3Location(url) else {
            throw StatusError(.invalid, "bucket: must have the form https://HOST[:PORT]/BUCKET[/PREFIX]")
        }
        guard (try? AWSCredentials(environment: [:], file: self.credentials ?? "")) != nil else {
            throw StatusError(
                .invalid, "credentials: must have the lines AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=…")
        }
        var configuration = BucketConfiguration(location, credentialsFile: nil, caFile: nil, environment: [:])
        configuration.credentials = Array((self.credentials ?? "").utf8)
        configuration.caBundle = Array((self.ca ?? "").utf8)
        return configuration
    }
}
