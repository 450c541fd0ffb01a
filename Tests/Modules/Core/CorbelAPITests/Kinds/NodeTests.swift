import CorbelAPI
import Testing

@Suite("Node")
struct NodeTests {
    private static let noNetwork =
        "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady "
        + "message:Network plugin returns error: cni plugin not initialized"

    @Test(
        "A node awaits its network if its kubelet reports no other problem",
        arguments: [
            (.isFalse, noNetwork, true), (.isFalse, "[\(noNetwork), PLEG is not healthy]", false),
            (.isFalse, "container runtime is down", false), (.unknown, "Kubelet stopped posting node status.", false),
            (.isTrue, "kubelet is posting ready status", false),
        ] as [(Condition.Status, String, Bool)])
    func detectsNodeAwaitingNetwork(status: Condition.Status, message: String, awaits: Bool) {
        var node = Node(name: "host-1")
        #expect(!node.awaitsNetwork)
        node.set(Condition(.ready, status, reason: "Kubelet", message: message), now: Timestamp(seconds: 0))
        #expect(node.awaitsNetwork == awaits)
    }
}
