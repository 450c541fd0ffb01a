import CorbelAPI
import Testing

@Suite("HostPool")
struct HostPoolTests {
    @Test("Active hosts are limited by the replicas and the hosts", arguments: [(-1, 0), (0, 0), (1, 1), (3, 2)])
    func activeHosts(replicas: Int, serving: Int) {
        let pool = HostPool(json: ["name": "workers", "hosts": ["a", "b"], "replicas": JSONValue(replicas)])
        #expect(pool.activeHosts == Array(["a", "b"].prefix(serving)))
    }
}
