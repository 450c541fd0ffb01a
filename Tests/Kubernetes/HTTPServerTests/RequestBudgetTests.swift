import Testing

@testable import HTTPServer

@Suite("Request budget")
struct RequestBudgetTests {
    /// The budget of a hub.
    private let budget = RequestBudget(bytes: 256 << 20, longestBody: 3 << 20)

    private func client(_ user: String? = nil, at source: String = "192.0.2.1") -> RequestBudget.Client {
        RequestBudget.Client(user: user, source: source)
    }

    /// Begins a hundred requests without finishing any, and returns the shares that found room.
    private func flood(from client: RequestBudget.Client, _ length: Int) -> [RequestBudget.Share] {
        (0..<100).map { _ in budget.share(for: client) }.filter { $0.take(length) }
    }

    @Test(
        "A client gets a sixteenth, and small requests fit beside large ones", arguments: [nil, "ada"] as [String?])
    func part(user: String?) {
        let great = flood(from: client(user), 3 << 20)
        #expect(great.count == 5 && budget.taken <= 16 << 20)
        #expect(flood(from: client(user), 50_000).count == 100)
        #expect(flood(from: client(user.map { _ in "ben" }, at: "192.0.2.2"), 3 << 20).count == 5)
        withExtendedLifetime(great) {}
    }

    @Test("Room that a client has used is available to it again")
    func giveBack() {
        for _ in 0..<3 { #expect(flood(from: client("ada"), 3 << 20).count == 5) }
        #expect(budget.taken == 0)
    }

    @Test("The longest body fits, however small the budget")
    func longestBody() {
        let budget = RequestBudget(bytes: 8 << 20, longestBody: 3 << 20)
        let share = budget.share(for: client())
        #expect(share.take(1000) && share.take(3 << 20))
    }

    @Test(
        "A client is the user of a certificate, an IPv4 address or an IPv6 network",
        arguments: [
            ("192.0.2.1", "192.0.2.2", false), ("2001:db8::1", "2001:db8::ffff:2", true),
            ("2001:db8::1", "2001:db8:0:1::1", false), ("::ffff:192.0.2.1", "::ffff:192.0.2.2", false),
        ])
    func clients(one: String, other: String, isSame: Bool) {
        #expect((client(at: one) == client(at: other)) == isSame)
        #expect(client("ada", at: one) == client("ada", at: other))
        #expect(client("ada", at: one) != client("ben", at: one))
        #expect(client(one, at: one) != client(at: one))
    }
}
