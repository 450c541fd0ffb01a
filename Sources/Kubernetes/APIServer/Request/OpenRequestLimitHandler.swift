public import CorbelAPI
import Synchronization

/// Limits how many requests each user has open at a time, and refuses further ones. A watch or a download is open until
/// it ends.
///
/// Each of them takes up memory, and one stolen certificate could open any number.
public struct OpenRequestLimitHandler: RequestHandler {
    /// How many long lists a user can receive at a time. Until its client has read it, each takes up to 32 MiB of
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
        guard let place = openRequests.enter(user, limit: limit) else {
            return .failure(
                StatusError(
                    .tooManyRequests,
                    "\(user) has \(limit) requests open, which is the limit: end some watches or downloads first",
                    retryAfter: .seconds(1)))
        }
        defer { withExtendedLifetime(place) {} }
        let response = await next.handle(request)
        switch response {
        case .document: return response
        case .stream(let contentType, let produce):
            // A list that is short enough for one piece is a document.
            let isList = RequestInfo(request).verb == "list"
            guard let listPlace = isList ? longLists.enter(user, limit: Self.longListLimit) : place else {
                return .failure(
                    StatusError(
                        .tooManyRequests,
                        "\(user) is receiving \(Self.longListLimit) long lists, which is the limit: read those first, "
                            + "or request pages with the parameter limit",
                        retryAfter: .seconds(1)))
            }
            return .stream(contentType: contentType) { writer in
                defer { withExtendedLifetime((place, listPlace)) {} }
                try await produce(writer)
            }
        case .content(let content):
            return .content(
                .init(contentType: content.contentType, length: content.length) { offset in
                    defer { withExtendedLifetime(place) {} }
                    return try await content.read(offset)
                })
        }
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        await next.refuse(request, because: error)
    }
}

/// The number of requests that each user has open.
private final class OpenRequests: Sendable {
    /// The place of a request, which is free again once the last reference to it is gone, however the request ended.
    final class Place: Sendable {
        private let requests: OpenRequests
        private let user: String

        fileprivate init(of user: String, in requests: OpenRequests) {
            self.user = user
            self.requests = requests
        }

        deinit { requests.leave(user) }
    }

    private let counts = Mutex<[String: Int]>([:])

    /// Returns `nil` if the user has reached the limit.
    func enter(_ user: String, limit: Int) -> Place? {
        let isFree = counts.withLock { counts in
            guard counts[user, default: 0] < limit else { return false }
            counts[user, default: 0] += 1
            return true
        }
        return isFree ? Place(of: user, in: self) : nil
    }

    private func leave(_ user: String) {
        counts.withLock { counts in
            let count = counts[user, default: 0] - 1
            counts[user] = count > 0 ? count : nil
        }
    }
}
