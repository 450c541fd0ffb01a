import APICore
import APIServer
import ContentStore
import HTTPServer

/// Serves each machine's ISO, and a script with which iPXE boots it, below a path that nobody can guess.
///
///     GET /SECRET/boot.ipxe
///     GET /SECRET/corbel.iso     with ranges
struct InstallHandler: RequestHandler, Authenticator {
    struct Offer: Sendable {
        let name: String
        /// The URL of the ISO.
        let url: String
        let copy: InstallerCopy
    }

    /// By their secrets.
    let offers: [String: Offer]
    /// Receives the name of a machine whenever its ISO is read.
    let reading: @Sendable (String) -> Void

    func authenticate(certificate: [UInt8]?, bearerToken: String?) async throws -> UserInfo { .anonymous }

    func handle(_ request: APIRequest) async -> APIResponse {
        let path = request.path.split(separator: "/").map(String.init)
        guard ["GET", "HEAD"].contains(request.method), path.count == 2, let offer = offers[path[0]],
            ["boot.ipxe", "corbel.iso"].contains(path[1])
        else { return .failure(StatusError(.notFound, "there is no such installer")) }
        guard path[1] == "corbel.iso" else {
            let script = Array("#!ipxe\nsanboot --no-describe \(offer.url)\n".utf8)
            return .content(.init(contentType: "text/plain", length: Int64(script.count)) { _ in script })
        }
        return await .catching { try await image(offer, request) }
    }

    private func image(_ offer: Offer, _ request: APIRequest) async throws -> APIResponse {
        let (size, part) = (offer.copy.size, request.byteRange(size: offer.copy.size))
        let range = part ?? 0..<size
        guard !range.isEmpty else { throw StatusError(.badRequest, "Range: selects none of the \(size) bytes") }
        let chunks = request.method == "HEAD" ? nil : try await offer.copy.read(range)
        var content = APIResponse.Content(contentType: "application/vnd.efi-iso", length: Int64(range.count)) { _ in
            try await chunks?.nextChunk() ?? []
        }
        // Without the second field, iPXE opens a connection for each of its thousands of reads.
        content.fields = [("accept-ranges", "bytes"), ("connection", "keep-alive")]
        if part != nil {
            content.status = 206
            content.fields.append(("content-range", "bytes \(range.lowerBound)-\(range.upperBound - 1)/\(size)"))
        }
        if chunks != nil { reading(offer.name) }
        return .content(content)
    }
}
