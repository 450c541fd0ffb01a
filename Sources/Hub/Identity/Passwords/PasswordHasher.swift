import CorbelAPI
import Dispatch
import Effects
import PKI

/// Hashes passwords on threads outside the cooperative pool, so that sign-ins delay no other request.
struct PasswordHasher: Sendable {
    /// The maximum number of requests that wait for their turn.
    private static let waitingLimit = 64

    let cost: PasswordHash.Cost
    /// Each hash takes 128 MiB and a processor.
    private let permits = AsyncSemaphore(width: 2)

    init(cost: PasswordHash.Cost) { self.cost = cost }

    /// - Throws: `tooManyRequests` if too many requests are waiting.
    func hash(_ password: String, salt: [UInt8]) async throws -> PasswordHash {
        try await withPermit { try await Self.offload { try PasswordHash(of: password, salt: salt, cost: cost) } }
    }

    /// Returns whether a password matches a hash and `condition` holds. Takes the same time without a hash.
    ///
    /// - Parameter condition: Runs while the password is hashed, so that the time that it takes cannot be observed.
    /// - Throws: `tooManyRequests` if too many requests are waiting.
    func matches(
        _ password: String, _ hash: PasswordHash?, and condition: @escaping @Sendable () async throws -> Bool
    ) async throws -> Bool {
        let hash = hash ?? PasswordHash(unmatchable: cost)
        return try await withPermit {
            async let holds = condition()
            let matches = try await Self.offload { try hash.matches(password) }
            return try await holds && matches
        }
    }

    private func withPermit<Value>(_ body: () async throws -> Value) async throws -> Value {
        guard permits.waitingCount < Self.waitingLimit else {
            throw StatusError(
                .tooManyRequests, "the hub is busy checking passwords; try again", retryAfter: .seconds(5))
        }
        await permits.enter()
        defer { permits.leave() }
        return try await body()
    }

    private static func offload<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
        try await withCheckedThrowingContinuation { continuation in
            DispatchQueue(label: "passwords").async { continuation.resume(with: Result { try work() }) }
        }
    }
}
