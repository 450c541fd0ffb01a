import APICore
import GRDB

extension StatusError {
    /// Converts an error of SQLite. No other code does.
    init(_ error: DatabaseError) {
        switch error.resultCode {
        case .SQLITE_FULL:
            self.init(
                .serviceUnavailable, "the disk of the store is full: nothing was written", retryAfter: .seconds(10))
        case .SQLITE_IOERR, .SQLITE_READONLY, .SQLITE_CANTOPEN, .SQLITE_PERM, .SQLITE_NOMEM:
            self.init(
                .serviceUnavailable, "the store cannot use its files: \(error.plainMessage)", retryAfter: .seconds(10))
        case .SQLITE_BUSY, .SQLITE_LOCKED:
            self.init(
                .serviceUnavailable, "another process has locked the store's database: \(error.plainMessage)",
                retryAfter: .seconds(1))
        case .SQLITE_TOOBIG:
            self.init(.requestEntityTooLarge, "the object exceeds the size limit of the store")
        case .SQLITE_CORRUPT, .SQLITE_NOTADB:
            self.init(.internalError, "the store's database is damaged: \(error.plainMessage)")
        default:
            self.init(.internalError, "the store's database failed: \(error.plainMessage)")
        }
    }

    static func mapping<Result>(_ body: () throws -> Result) throws -> Result {
        do {
            return try body()
        } catch let error as DatabaseError {
            throw StatusError(error)
        }
    }

    /// Adds the path to the message, so that whoever starts a program knows which file to check.
    static func opening<Result>(_ path: String, _ body: () throws -> Result) throws -> Result {
        do {
            return try body()
        } catch let error as DatabaseError {
            var named = StatusError(error)
            named.message = "\(path): \(named.message)"
            throw named
        }
    }

    static func mapping<Result: Sendable>(
        isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> Result
    ) async throws -> Result {
        do {
            return try await body()
        } catch let error as DatabaseError {
            throw StatusError(error)
        }
    }
}

extension DatabaseError {
    /// The message without the statement and its arguments, which may contain a secret.
    fileprivate var plainMessage: String { "\(message ?? "no message") (SQLite \(extendedResultCode.rawValue))" }
}
