import Testing

@testable import HostAgent

@Suite struct FallbackRouteTests {
    private static let any = String(repeating: "0", count: 32)

    @Test(
        "Only a route to all addresses through an interface is a default route",
        arguments: [
            ("eth0 00000000 010200C0 0003 0 0 100 00000000 0 0 0", false, true),
            ("eth0 000200C0 00000000 0001 0 0 0 00FFFFFF 0 0 0", false, false),
            ("tun0 00000000 00000000 0001 0 0 0 00000080 0 0 0", false, false),
            ("\(any) 00 \(any) 00 \(any) 00000400 00000001 00000000 00000003 eth0", true, true),
            ("\(any) 00 \(any) 00 \(any) ffffffff 00000001 00000000 00200200 lo", true, false),
        ])
    func defaultRoutes(table: String, isIPv6: Bool, expected: Bool) {
        #expect(FallbackRoute.hasDefaultRoute(table, isIPv6: isIPv6) == expected)
    }
}
