public import CorbelAPI
import Synchronization

/// Limits how many requests each user has open at a time, and rejects further ones. A watch or a download is open until
/// it ends.
///
/// Each open request uses memory, and one stolen certificate could open any number.
public struct OpenRequestLimitHandler: RequestHandler {
    /// How many long lists a user can receive at a time. Until its client has read it, each uses up to 32 MiB of
    /// memory, far more than a watch or a download.
    static let longListLimit = 8

    private let next: any RequestHandler
    private let limit: @Sendable (UserInfo) -> Int
    private let openRequests = OpenRequests()
    private let longLists = OpenRequests()

    /// - Parameter limit: Returns the number of requests that a user may have open.
    public init(_ next: any RequestHandler, limit: @escaping @Sendable (UserInfo) -> Int) {
        self.next = next
        self.limit = limit
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        let (user, limit) = (request.user.name, limit(request.user))
        guard let permit = openRequests.acquire(user, limit: limit) else {
            return .failure(
                StatusError(
                    .tooManyRequests,
                    "\(user) has reached the limit of \(limit) open requests: close some watches or downloads",
                    retryAfter: .seconds(1)))
        }
        defer { withExtendedLifetime(permit) {} }
        let response = await next.handle(request)
        switch response {
        case .document: return response
        case .stream(let contentType, let produce):
            // A short list is a document, so a streamed list is a long one.
            let isList = RequestInfo(request).verb == "list"
            guard let listPermit = isList ? longLists.acquire(user, limit: Self.longListLimit) : permit else {
                return .failure(
                    StatusError(
                        .tooManyRequests,
                        "\(user) has reached the limit of \(Self.longListLimit) concurrent long lists: "
                            + "finish reading them, or paginate with the parameter limit",
                        retryAfter: .seconds(1)))
            }
            return .stream(contentType: contentType) { writer in
                defer { withExtendedLifetime((permit, listPermit)) {} }
                try await produce(writer)
            }
        case .content(var content):
            content.read = { [read = content.read] offset in
                defer { withExtendedLifetime(permit) {} }
                return try await read(offset)
            }
            return .content(content)
        }
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        await next.refuse(request, because: error)
    }
}

/// The number of requests that each user has open.
private final class OpenRequests: Sendable {
    /// One open request. The permit is released when it is deallocated, however the request ended.
    final class Permit: Sendable {
        private let requests: OpenRequests
        private let user: String

        fileprivate init(of user: String, in requests: OpenRequests) {
            self.user = user
            self.requests = requests
        }

        deinit { requests.release(user) }
    }

    private let counts = Mutex<[String: Int]>([:])

    /// Returns `nil` if the user has reached the limit.
    func acquire(_ user: String, limit: Int) -> Permit? {
        let isFree = counts.withLock { counts in
            guard counts[user, default: 0] < limit else { return false }
            counts[user, default: 0] += 1
            return true
        }
        return isFree ? Permit(of: user, in: self) : nil
    }

    private func release(_ user: String) {
        counts.withLock { counts in
            let count = counts[user, default: 0] - 1
            counts[user] = count > 0 ? count : nil
        }
    }
}
