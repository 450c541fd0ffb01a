public import ResourceStore

/// A single requirement that every store must meet, as a function over an empty store.
///
/// A test target runs each check on its own store, created with the check's ``limits``:
///
///     @Test(arguments: StoreCheck.all)
///     func conforms(_ check: StoreCheck) async throws {
///         try await check.run(on: MemoryStore(limits: check.limits))
///     }
///
/// A check reads no clock and waits only for the store's responses, so the machine's speed does not affect its
/// result.
public struct StoreCheck: Sendable {
    /// The requirement, as a sentence.
    public let name: String
    /// The limits of the store's watches during the check.
    public let limits: WatchLimits
    private let body: @Sendable (any ResourceStore) async throws -> Void

    init(
        _ name: String, limits: WatchLimits = WatchLimits(),
        _ body: @escaping @Sendable (any ResourceStore) async throws -> Void
    ) {
        self.name = name
        self.limits = limits
        self.body = body
    }

    /// - Throws: ``ConformanceFailure``, or an unexpected error of the store.
    public func run(on store: any ResourceStore) async throws { try await body(store) }

    public static let all: [StoreCheck] = writes + lists + watches + resumptions + compactions + loads + [histories]
}

extension StoreCheck: CustomStringConvertible {
    public var description: String { name }
}

/// A difference between what a store did and what it should have done.
public struct ConformanceFailure: Error, CustomStringConvertible {
    public var subject: String
    public var expected: String
    public var seen: String

    public var description: String { "\(subject): expected \(expected), saw \(seen)" }
}

func expect<Value: Equatable>(_ subject: String, _ seen: Value, is expected: Value) throws {
    if seen != expected { throw failure(subject, expected: expected, seen: seen) }
}

func expect(_ subject: String, _ isTrue: Bool, _ expected: String, seen: Any) throws {
    if !isTrue { throw failure(subject, expected: expected, seen: seen) }
}

/// Describes both sides, truncated to a readable length.
private func failure(_ subject: String, expected: Any, seen: Any) -> ConformanceFailure {
    ConformanceFailure(
        subject: subject, expected: String("\(expected)".prefix(1000)), seen: String("\(seen)".prefix(1000)))
}
