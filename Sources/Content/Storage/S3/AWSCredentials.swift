public import CorbelAPI
import Digests
public import Effects

/// An access key for AWS or S3-compatible storage, and the region that requests are signed for.
public struct AWSCredentials: Sendable {
    private let accessKeyID: String
    private let secretAccessKey: String
    private let sessionToken: String?
    private let region: String

    /// Reads `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY`, and optionally `AWS_SESSION_TOKEN` and `AWS_REGION`.
    ///
    /// - Parameter file: Lines of the form `[export] NAME=VALUE`, quoted or not, which override the environment.
    /// - Throws: `invalid` if one of the first two is missing.
    public init(environment: [String: String], file: String = "") throws {
        var values = environment
        for line in file.split(whereSeparator: \.isNewline) {
            let words = line.split(whereSeparator: \.isWhitespace).drop { $0 == "export" }
            let parts = words.joined().split(separator: "=", maxSplits: 1)
            guard parts.count == 2 else { continue }
            let isQuoted = ["\"", "'"].contains { parts[1].hasPrefix($0) && parts[1].hasSuffix($0) }
            values[parts[0].uppercased()] = String(isQuoted ? parts[1].dropFirst().dropLast() : parts[1])
        }
        guard let id = values["AWS_ACCESS_KEY_ID"], let secret = values["AWS_SECRET_ACCESS_KEY"] else {
            throw StatusError(
                .invalid,
                "the bucket needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY: set them in the environment, "
                    + "or in a file of credentials")
        }
        (accessKeyID, secretAccessKey, sessionToken) = (id, secret, values["AWS_SESSION_TOKEN"])
        region = values["AWS_REGION"] ?? "us-east-1"
    }

    /// Returns the header fields that authenticate a request (AWS Signature Version 4).
    ///
    /// - Parameters:
    ///   - path: The percent-encoded path.
    ///   - query: The percent-encoded query, sorted by name.
    ///   - fields: The fields to sign, `host` included, with their names in lower case.
    public func sign(
        _ method: String, path: String, query: String, fields: [String: String], body: [UInt8], service: String,
        at now: Timestamp
    ) -> [HTTPRequest.Header] {
        let time = now.rfc3339.filter { $0 != "-" && $0 != ":" }
        let bodyHash = SHA256Digest.hexadecimal(of: body)
        var fields = fields
        fields["x-amz-date"] = time
        fields["x-amz-content-sha256"] = bodyHash
        fields["x-amz-security-token"] = sessionToken
        let sorted = fields.sorted { $0.key < $1.key }
        let names = sorted.map(\.key).joined(separator: ";")
        let request = [method, path, query, sorted.map { "\($0.key):\($0.value)\n" }.joined(), names, bodyHash]
        let scope = [String(time.prefix(8)), region, service, "aws4_request"]
        let requestHash = SHA256Digest.hexadecimal(of: Array(request.joined(separator: "\n").utf8))
        let text = "AWS4-HMAC-SHA256\n\(time)\n\(scope.joined(separator: "/"))\n\(requestHash)"
        let signature = (scope + [text]).reduce(Array("AWS4\(secretAccessKey)".utf8)) { key, part in
            SHA256Digest.hmac(of: Array(part.utf8), key: key)
        }
        let authorization =
            "AWS4-HMAC-SHA256 Credential=\(accessKeyID)/\(scope.joined(separator: "/")), SignedHeaders=\(names), "
            + "Signature=\(signature.hexadecimal)"
        return sorted.map { HTTPRequest.Header($0.key, $0.value) } + [.init("authorization", authorization)]
    }
}
