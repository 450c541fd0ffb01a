import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import Logging
import ResourceStore

/// A logger that discards its messages.
let quiet = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

extension APIServer {
    /// Returns an API server with the hub's kinds, by default with a store of its own in memory.
    static func inMemory(
        authorizer: any Authorizer = MastersAuthorizer(), plugins: [any AdmissionPlugin] = [],
        store: any ResourceStore = MemoryStore(), clock: any TimeSource = SystemClock(),
        random: any RandomSource = SystemRandom()
    ) -> APIServer {
        APIServer(
            .init(registry: .hub, authorizer: authorizer, plugins: plugins, version: "0"), store: store,
            clock: clock, random: random)
    }
}

extension EdgeCluster {
    /// Returns a cluster that the hub accepts.
    static func sample(
        _ name: String = "shop", in namespace: String = "default", hosts: [String] = ["m1"]
    ) -> EdgeCluster {
        var cluster = EdgeCluster(namespace: namespace, name: name)
        cluster.spec = [
            "profiles": [["name": "base", "version": "1.0.0"]],
            "pools": [["name": "masters", "role": "control-plane", "hosts": JSONValue(hosts)]],
        ]
        return cluster
    }
}
