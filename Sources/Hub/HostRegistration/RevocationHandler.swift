public import APIServer
public import CorbelAPI

/// Rejects every request of a revoked host. Its certificate is valid until it expires, and a stolen one may be
/// presented to any handler.
public struct RevocationHandler: RequestHandler {
    private let next: any RequestHandler
    private let objects: ObjectCache

    public init(_ next: any RequestHandler, objects: ObjectCache) {
        self.next = next
        self.objects = objects
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        guard let host = HostIdentity(request.user) else { return await next.handle(request) }
        do {
            let known = try await objects.find(EdgeHost.self, namespace: host.namespace, name: host.name)
            if known?.isRevoked == true {
                throw StatusError(.forbidden, "the EdgeHost \(host.namespace)/\(host.name) is revoked")
            }
        } catch let error as StatusError {
            return .failure(error)
        } catch {
            return .failure(StatusError(.internalError, "unexpected error: \(error)"))
        }
        return await next.handle(request)
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        await next.refuse(request, because: error)
    }
}
