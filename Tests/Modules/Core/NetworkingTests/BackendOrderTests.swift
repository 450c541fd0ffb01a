import Effects
import Testing

@testable import Networking

@Suite("Order of backends")
struct BackendOrderTests {
    private let a = SocketEndpoint(host: "192.0.2.1", port: 6443)
    private let b = SocketEndpoint(host: "192.0.2.2", port: 6443)
    private let c = SocketEndpoint(host: "192.0.2.3", port: 6443)

    @Test("Without failures, backends keep their order, and duplicates are tried once")
    func keepsOrderOfPreference() {
        var order = BackendOrder(penalty: .seconds(10))
        #expect(order.order([b, a, b, c], at: .zero) == [b, a, c])
        #expect(order.order([], at: .zero) == [])
    }

    @Test("A failed backend is tried last until its penalty has passed")
    func triesFailedBackendLast() {
        var order = BackendOrder(penalty: .seconds(10))
        order.recordFailure(of: a, at: .seconds(100))
        #expect(order.order([a, b, c], at: .seconds(100)) == [b, c, a])
        #expect(order.order([a, b, c], at: .milliseconds(109_999)) == [b, c, a])
        #expect(order.order([a, b, c], at: .seconds(110)) == [a, b, c])
    }

    @Test("Several failed backends keep their order, whichever failed first")
    func keepsOrderOfFailedBackends() {
        var order = BackendOrder(penalty: .seconds(10))
        order.recordFailure(of: b, at: .seconds(1))
        order.recordFailure(of: a, at: .seconds(2))
        #expect(order.order([a, b, c], at: .seconds(3)) == [c, a, b])
    }

    @Test("Another failure restarts the penalty, and a success ends it")
    func failureRestartsPenalty() {
        var order = BackendOrder(penalty: .seconds(10))
        order.recordFailure(of: a, at: .seconds(0))
        order.recordFailure(of: a, at: .seconds(9))
        #expect(order.order([a, b], at: .seconds(15)) == [b, a])
        order.recordSuccess(of: a)
        #expect(order.order([a, b], at: .seconds(15)) == [a, b])
    }

    @Test("A backend that leaves the list loses its penalty")
    func forgetsRemovedBackends() {
        var order = BackendOrder(penalty: .seconds(10))
        order.recordFailure(of: a, at: .zero)
        #expect(order.order([b], at: .seconds(1)) == [b])
        #expect(order.order([a, b], at: .seconds(2)) == [a, b])
    }
}
