import APIMachinery
import CorbelAPI

extension Node {
    /// Whether the Node still has the taint that its kubelet registered with. `MachineReconciler` removes it.
    var isUninitialized: Bool { taints.contains { $0.key == WellKnown.uninitializedNode } }

    /// Whether the Node was registered by a host that had been removed, and has been unreachable since, because the
    /// hub has reset that host.
    var isAbandoned: Bool { isUnreachable && isUninitialized }
}
