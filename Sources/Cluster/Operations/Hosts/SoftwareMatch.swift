public import CorbelAPI
public import Effects

/// A package of an OS image, or a container image, that clusters run.
public struct SoftwareMatch: Sendable, Hashable {
    public static let pathPrefix = "/software/v1alpha1/"

    /// A package's name and version, such as `openssl 3.0.15-1`, or the name of a container image.
    public var name: String
    /// Where it comes from, such as `OS image debian-12:1.0.0` or `layer web`.
    public var source: String
    /// The names of the clusters, sorted.
    public var clusters: [String]

    public init(name: String, source: String, clusters: [String]) {
        self.name = name
        self.source = source
        self.clusters = clusters
    }

    public var json: JSONValue { ["name": .string(name), "source": .string(source), "clusters": JSONValue(clusters)] }

    /// What a search has found in one project.
    public struct Results: Sendable {
        public var matches: [SoftwareMatch] = []
        /// The clusters with an image that has no list of packages, so that the search says nothing about those.
        public var unlisted: [String] = []
        /// Whether there are further matches.
        public var isTruncated = false

        public init() {}

        public var json: JSONValue {
            ["items": .array(matches.map(\.json)), "unlisted": JSONValue(unlisted), "truncated": .bool(isTruncated)]
        }
    }

    /// Finds the software in a project whose name and version contain all words of a text.
    ///
    /// - Parameter server: The hub's URL.
    public static func search(
        _ text: String, in project: String, at server: String, over http: any HTTPClient
    ) async throws -> Results {
        let json = try await request(text, isForPatches: false, in: project, at: server, over: http)
        var results = Results()
        results.matches = (json["items"]?.arrayValue ?? []).map {
            SoftwareMatch(
                name: $0["name"]?.stringValue ?? "", source: $0["source"]?.stringValue ?? "",
                clusters: $0["clusters"]?.stringList ?? [])
        }
        (results.unlisted, results.isTruncated) = (json["unlisted"]?.stringList ?? [], json["truncated"] == true)
        return results
    }

    static func request(
        _ text: String, isForPatches: Bool, in project: String, at server: String, over http: any HTTPClient
    ) async throws -> JSONValue {
        let url =
            server + pathPrefix + PercentEncoding.encode(project) + "?patches=\(isForPatches)&search="
            + PercentEncoding.encode(text)
        let response = try await http.send(HTTPRequest("GET", url, timeout: .seconds(120)), limit: 64 << 20)
        let json = (try? JSONValue(parsing: response.body)) ?? ["code": JSONValue(response.status)]
        guard response.status == 200 else { throw StatusError(json: json) }
        return json
    }
}

extension String {
    /// Returns whether the text contains each word of a search, in any case.
    public func matches(search: String) -> Bool {
        let text = lowercased()
        return search.lowercased().split(whereSeparator: \.isWhitespace).allSatisfy { text.contains($0) }
    }
}
