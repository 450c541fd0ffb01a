import Testing

@testable import HTTPServer

@Suite("Memory budget")
struct MemoryBudgetTests {
    /// The budget of a hub.
    private let budget = MemoryBudget(bytes: 256 << 20, bodyLimit: 3 << 20)

    private func client(_ user: String? = nil, at source: String = "192.0.2.1") -> MemoryBudget.Client {
        MemoryBudget.Client(user: user, source: source)
    }

    /// Starts a hundred requests without finishing any, and returns the reservations that succeeded.
    private func flood(from client: MemoryBudget.Client, _ length: Int) -> [MemoryBudget.Reservation] {
        (0..<100).map { _ in budget.reservation(for: client) }.filter { $0.reserve(length) }
    }

    @Test(
        "A client gets a sixteenth, and small requests fit beside large ones", arguments: [nil, "ada"] as [String?])
    func limitsEachClient(user: String?) {
        let large = flood(from: client(user), 3 << 20)
        #expect(large.count == 5 && budget.reservedBytes <= 16 << 20)
        #expect(flood(from: client(user), 50_000).count == 100)
        #expect(flood(from: client(user.map { _ in "ben" }, at: "192.0.2.2"), 3 << 20).count == 5)
        withExtendedLifetime(large) {}
    }

    @Test("Released memory is available to the client again")
    func releasesReservations() {
        for _ in 0..<3 { #expect(flood(from: client("ada"), 3 << 20).count == 5) }
        #expect(budget.reservedBytes == 0)
    }

    @Test("The longest body fits, however small the budget")
    func longestBodyAlwaysFits() {
        let budget = MemoryBudget(bytes: 8 << 20, bodyLimit: 3 << 20)
        let reservation = budget.reservation(for: client())
        #expect(reservation.reserve(1000) && reservation.reserve(3 << 20))
    }

    @Test(
        "A client is the user of a certificate, an IPv4 address or an IPv6 network",
        arguments: [
            ("192.0.2.1", "192.0.2.2", false), ("2001:db8::1", "2001:db8::ffff:2", true),
            ("2001:db8::1", "2001:db8:0:1::1", false), ("::ffff:192.0.2.1", "::ffff:192.0.2.2", false),
        ])
    func identifiesClients(one: String, other: String, isSame: Bool) {
        #expect((client(at: one) == client(at: other)) == isSame)
        #expect(client("ada", at: one) == client("ada", at: other))
        #expect(client("ada", at: one) != client("ben", at: one))
        #expect(client(one, at: one) != client(at: one))
    }
}
