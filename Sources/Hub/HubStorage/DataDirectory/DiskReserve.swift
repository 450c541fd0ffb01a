public import APIServer
import Accounts
import Administration
import Components
import Console
public import CorbelAPI
import Effects
public import Logging
import ResourceClient

/// Files that hold space for the requests that free a full disk. Those have to write to the store and the audit log.
///
/// Each request gives up at most one of the files, since whatever has filled the disk may take that space too.
public struct DiskReserve: Sendable {
    private static let fileSize = 2 << 20
    private static let fileCount = 8

    let directory: DataDirectory
    let logger: Logger

    public init(directory: DataDirectory, logger: Logger) {
        self.directory = directory
        self.logger = logger
    }

    private var paths: [String] { (0..<Self.fileCount).map { "\(directory.path)/reserve/\($0)" } }

    /// Creates the files whenever there is ample room, until it is cancelled.
    public func run() async throws {
        let files = directory.files
        try await runPeriodically(to: "reserve disk space", every: .seconds(60), time: directory.time, logger: logger) {
            guard try await files.freeBytes(at: directory.path) > 2 * Self.fileCount * Self.fileSize else { return }
            try await files.makeDirectory("\(directory.path)/reserve", mode: 0o700)
            for path in paths where try await !files.exists(path) {
                try await files.writeDurably(path, [UInt8](repeating: 0xFF, count: Self.fileSize), mode: 0o600)
            }
        }
    }

    /// Anybody can try to sign in, so that gets only half of the files.
    private func releaseIfFull(for user: UserInfo) async throws {
        guard try await directory.files.freeBytes(at: directory.path) < Self.fileSize / 4 else { return }
        let allowed = paths.prefix(user.isAnonymous ? Self.fileCount / 2 : Self.fileCount)
        for path in allowed where try await directory.files.exists(path) {
            logger.warning("the disk is full, and the hub uses its reserve; free some space")
            return try await directory.files.remove(path)
        }
    }

    /// Uses the reserve for signing in, deleting, collecting garbage, revoking a host, and the console's forms.
    public struct Handler: RequestHandler {
        let reserve: DiskReserve
        let next: any RequestHandler

        public init(reserve: DiskReserve, next: any RequestHandler) {
            self.reserve = reserve
            self.next = next
        }

        public func handle(_ request: APIRequest) async -> APIResponse {
            // If this fails, the request reports the full disk.
            if Self.mayUseReserve(request) { try? await reserve.releaseIfFull(for: request.user) }
            return await next.handle(request)
        }

        public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
            await next.refuse(request, because: error)
        }

        private static func mayUseReserve(_ request: APIRequest) -> Bool {
            guard request.method != "GET", EdgeHost.key(userName: request.user.name) == nil else { return false }
            if request.path.hasPrefix(AccountAPI.pathPrefix) || ConsoleHandler.sessionPaths.contains(request.path) {
                return true
            }
            return !request.user.isAnonymous
                && (request.method == "DELETE" || request.path == Garbage.path || !request.cookies.isEmpty
                    || RequestInfo(request).resource == EdgeHost.definition.plural)
        }
    }
}
