import APIServer
import ContentStore
import CorbelAPI
import Effects
import OCI
import Registry
import TestSupport
import Testing

@Suite("The distribution API")
struct RegistryHandlerTests {
    private struct Reply {
        var status: Int
        var fields: [(name: String, value: String)]
        var body: [UInt8]

        var text: String { String(decoding: body, as: UTF8.self) }
        var json: JSONValue? { try? JSONValue(parsing: body) }
        /// The status, and the code of an error.
        var outcome: String {
            "\(status)" + (json?["errors"]?.arrayValue?.first?["code"]?.stringValue.map { " \($0)" } ?? "")
        }

        subscript(name: String) -> String? { fields.first { $0.name == name }?.value }
    }

    private static let text = "0123456789"
    private static let blob = Descriptor(mediaType: .bytes, of: Array(text.utf8))
    private static let path = "/v2/shop/app/blobs/\(blob.digest)"

    private let files = MemoryFiles()
    private let random = CountedRandom()

    /// Each request goes to a new registry, as if the server had been restarted.
    private var registry: Registry { Registry(directory: "/r", files: files, time: ManualClock(), random: random) }

    private func send(
        _ method: String, _ target: String, _ body: String = "", _ fields: [(name: String, value: String)] = [],
        to handler: RegistryHandler? = nil
    ) async throws -> Reply {
        let parts = target.split(separator: "?")
        var request = APIRequest(
            method: method, path: String(parts[0]), query: try FormEncoding.decode(parts.dropFirst().joined()),
            body: Array(body.utf8), user: UserInfo(name: "ada", groups: []))
        request.fields = fields
        let own = RegistryHandler(
            registry: registry, projects: { ["bank", "shop"] },
            authorize: { access, _ in
                if access.repository?.project == "bank" { throw StatusError(.forbidden, "not yours") }
            })
        switch await (handler ?? own).handle(request) {
        case .document(let document):
            return Reply(status: document.status, fields: document.fields, body: document.body)
        case .content(let content):
            let bytes = try await content.read(0).prefix(Int(content.length))
            return Reply(status: content.status, fields: content.fields, body: Array(bytes))
        case .stream: throw StatusError(.internalError, "a registry has no streams")
        }
    }

    private func pushBlob() async throws {
        #expect(
            try await send("POST", "/v2/shop/app/blobs/uploads/?digest=\(Self.blob.digest)", Self.text).status == 201)
    }

    private func manifest(_ type: String, subject: Descriptor? = nil, layer: Descriptor = blob) -> String {
        var json: JSONValue = [
            "schemaVersion": 2, "artifactType": .string(type), "config": Self.blob.json, "layers": [layer.json],
        ]
        json["subject"] = subject?.json
        return String(decoding: json.encoded, as: UTF8.self)
    }

    @Test("An upload in chunks resumes after a restart, and is served only when it is complete")
    func resumesUpload() async throws {
        let upload = try #require(try await send("POST", "/v2/shop/app/blobs/uploads/")["location"])
        #expect(try await send("PATCH", upload, "0123", [("content-range", "0-3")])["range"] == "0-3")
        let gap = try await send("PATCH", upload, "56", [("content-range", "5-6")])
        #expect(gap.outcome == "416 BLOB_UPLOAD_INVALID" && gap["range"] == "0-3")
        #expect(try await send("PATCH", upload, "456").status == 202)
        #expect(try await send("GET", upload)["range"] == "0-6")
        #expect(try await send("GET", Self.path).outcome == "404 BLOB_UNKNOWN")
        #expect(try await send("PUT", "\(upload)?digest=\(Self.blob.digest)", "789")["location"] == Self.path)
        #expect(try await send("GET", Self.path).text == Self.text)
        #expect(try await send("GET", upload).outcome == "404 BLOB_UPLOAD_UNKNOWN")
    }

    @Test("An upload that fails or is cancelled leaves nothing", arguments: ["short", "full", "cancelled"])
    func failedUploadLeavesNothing(_ failure: String) async throws {
        let upload = try #require(try await send("POST", "/v2/shop/app/blobs/uploads/")["location"])
        #expect(try await send("PATCH", upload, "01234").status == 202)
        files.isFull = failure == "full"
        let reply = try await send(
            failure == "cancelled" ? "DELETE" : "PUT", "\(upload)?digest=\(Self.blob.digest)",
            failure == "short" ? "567" : "56789")
        #expect(
            reply.outcome == ["short": "400 DIGEST_INVALID", "full": "413 SIZE_INVALID", "cancelled": "204"][failure])
        #expect(files.texts.isEmpty)
    }

    @Test(
        "A range selects a part of a blob",
        arguments: [
            ("bytes=2-4", "206", "234", "bytes 2-4/10"), ("bytes=7-", "206", "789", "bytes 7-9/10"),
            ("bytes=-2", "206", "89", "bytes 8-9/10"), ("bytes=9-99", "206", "9", "bytes 9-9/10"),
            ("bytes=10-", "416 SIZE_INVALID", nil, "bytes */10"), ("bytes=0-1,4-5", "200", "0123456789", nil),
        ] as [(String, String, String?, String?)])
    func servesRange(range: String, outcome: String, text: String?, contentRange: String?) async throws {
        try await pushBlob()
        let reply = try await send("GET", Self.path, "", [("range", range)])
        #expect(reply.outcome == outcome && reply["content-range"] == contentRange)
        #expect(text == nil || reply.text == text)
    }

    @Test("Requests have the outcomes of the specification")
    func reportsOutcomes() async throws {
        try await pushBlob()
        let (digest, other) = (Self.blob.digest, Descriptor(mediaType: .bytes, of: [1]))
        var resized = Self.blob
        resized.size = 9
        for (method, path, body, outcome) in [
            ("GET", "", "", "200"), ("GET", "Shop/tags/list", "", "400 NAME_INVALID"),
            ("GET", "shop/../bank/blobs/\(digest)", "", "400 NAME_INVALID"),
            ("GET", "shop/app/blobs/sha256:0", "", "400 DIGEST_INVALID"),
            ("GET", "shop/app/blobs/uploads/..", "", "404 BLOB_UPLOAD_UNKNOWN"),
            ("GET", "shop/blobs/blobs/\(digest)", "", "200"),
            ("GET", "cafe/app/blobs/\(digest)", "", "404 BLOB_UNKNOWN"),
            ("GET", "bank/app/blobs/\(digest)", "", "403 DENIED"),
            ("POST", "shop/other/blobs/uploads/?mount=\(digest)&from=shop/app", "", "201"),
            ("POST", "cafe/app/blobs/uploads/?mount=\(digest)&from=shop/app", "", "202"),
            ("GET", "shop/app/tags/list", "", "404 NAME_UNKNOWN"),
            ("GET", "shop/app/manifests/1", "", "404 MANIFEST_UNKNOWN"),
            ("PUT", "shop/app/manifests/1", "{}", "400 MANIFEST_INVALID"),
            ("PUT", "shop/app/manifests/1", manifest("a/b", layer: other), "400 MANIFEST_BLOB_UNKNOWN"),
            ("PUT", "shop/app/manifests/1", manifest("a/b", layer: resized), "400 MANIFEST_INVALID"),
            ("PUT", "shop/app/manifests/\(digest)", manifest("a/b"), "400 DIGEST_INVALID"),
            ("PATCH", "shop/app/manifests/1", "", "405 UNSUPPORTED"),
            ("DELETE", "shop/app/blobs/\(digest)", "", "202"),
            ("DELETE", "shop/app/blobs/\(digest)", "", "404 BLOB_UNKNOWN"),
        ] {
            #expect(try await send(method, "/v2/" + path, body).outcome == outcome, "\(method) \(path)")
        }
    }

    @Test("Tags, referrers and the catalog follow what is pushed and deleted")
    func listsManifests() async throws {
        try await pushBlob()
        let image = try ImageManifest(bytes: Array(manifest("a/image").utf8))
        for tag in ["c", "a", "b"] {
            #expect(try await send("PUT", "/v2/shop/app/manifests/\(tag)", manifest("a/image")).status == 201)
        }
        let first = try await send("GET", "/v2/shop/app/tags/list?n=2")
        #expect(first.json?["tags"] == ["a", "b"])
        #expect(first["link"] == "</v2/shop/app/tags/list?n=2&last=b>; rel=\"next\"")
        let second = try await send("GET", "/v2/shop/app/tags/list?n=2&last=b")
        #expect(second.json?["tags"] == ["c"] && second["link"] == nil)

        let signed = try await send("PUT", "/v2/shop/app/manifests/s", manifest("a/sig", subject: image.descriptor))
        #expect(signed["oci-subject"] == image.digest.description)
        func referrers(_ query: String = "") async throws -> Int? {
            try await send("GET", "/v2/shop/app/referrers/\(image.digest)\(query)").json?["manifests"]?.arrayValue?
                .count
        }
        #expect(
            try await [referrers(), referrers("?artifactType=a/sig"), referrers("?artifactType=a/x")] == [1, 1, 0])
        #expect(try await send("DELETE", try #require(signed["location"])).status == 202)
        #expect(try await send("DELETE", "/v2/shop/app/manifests/a").status == 202)
        #expect(try await referrers() == 0)
        #expect(try await send("GET", "/v2/shop/app/tags/list").json?["tags"] == ["b", "c"])

        try await registry.writeBlob(Array(Self.text.utf8), as: .bytes, in: .content(of: "bank"))
        try await registry.writeManifest(image, tag: "1", in: .content(of: "bank"))
        #expect(try await send("GET", "/v2/_catalog").json?["repositories"] == ["shop/app"])
    }

    @Test("Deleting an index deletes its manifests, except those that a tag or another index refers to")
    func deletesIndex() async throws {
        try await pushBlob()
        let repository = try #require(Repository("shop/app"))
        let images = try ["a/own", "a/tagged", "a/shared"].map { try ImageManifest(bytes: Array(manifest($0).utf8)) }
        let indexes = try [images, [images[2]]].map { members in
            let json: JSONValue = ["schemaVersion": 2, "manifests": .array(members.map(\.descriptor.json))]
            return try ImageManifest(bytes: json.encoded)
        }
        for manifest in images + indexes {
            try await registry.writeManifest(manifest, tag: manifest == images[1] ? "1" : nil, in: repository)
        }
        #expect(try await send("DELETE", "/v2/shop/app/manifests/\(indexes[0].digest)").status == 202)
        let remaining = try await registry.manifests(in: "shop").map { $0.digest }
        #expect(remaining == [images[1].digest, images[2].digest, indexes[1].digest].sorted())
    }

    @Test("A handler of any source serves pulls and nothing else")
    func servesSourceReadOnly() async throws {
        try await pushBlob()
        let mirror = RegistryHandler(source: registry) { _, _ in }
        #expect(try await send("GET", Self.path, to: mirror).text == Self.text)
        #expect(try await send("DELETE", Self.path, to: mirror).outcome == "405 UNSUPPORTED")
    }
}
