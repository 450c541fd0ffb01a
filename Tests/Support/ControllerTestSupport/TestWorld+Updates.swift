import ClusterControllers
import ControlLoop
public import CorbelAPI

extension TestWorld {
    /// The phase of each host in the latest update.
    public var hostPhases: [String: String] {
        let entries = update?.json["status", "hosts"]?.arrayValue ?? []
        return Dictionary(
            entries.map { ($0["name"]?.stringValue ?? "", $0["phase"]?.stringValue ?? "") }, uniquingKeysWith: { $1 })
    }

    /// The phases of all updates, as the hub has them.
    public var updatePhases: [ClusterUpdate.Phase] { hub.snapshot.list(ClusterUpdate.self).map(\.phase) }

    /// Returns the messages of the latest update's waits with a reason.
    public func messages(of reason: String) -> [String] {
        let waits = update?.json["status", "waits"]?.arrayValue ?? []
        return waits.filter { $0["reason"]?.stringValue == reason }.compactMap { $0["message"]?.stringValue }
    }

    /// Adds a pool with the worker `w`.
    public mutating func addWorker() {
        register("w")
        edit {
            let pool: JSONValue = ["name": "workers", "role": "worker", "hosts": ["w"]]
            $0.json["spec", "pools"] = .array(($0.json["spec", "pools"]?.arrayValue ?? []) + [pool])
        }
    }

    /// Returns a cluster whose update cannot drain `b`, because a PodDisruptionBudget protects the pod `held`.
    public static func draining(timeout: String? = nil) -> TestWorld {
        var world = TestWorld.running()
        if let timeout { world.edit { $0.json["spec", "update"] = ["drainTimeout": .string(timeout)] } }
        world.addPod("held", on: "b")
        world.setBudget("held")
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.waitReasons.contains("EvictionRefused") }
        return world
    }

    /// Returns a cluster whose update cannot drain its only worker `w`, for the same reason.
    public static func drainingWorker() -> TestWorld {
        var world = TestWorld.running(workers: ["w"])
        world.addPod("held", on: "w")
        world.setBudget("held")
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.waitReasons.contains("EvictionRefused") }
        return world
    }

    /// Adds a pod with the name and the label `app` of `application` to a host.
    public mutating func addPod(
        _ application: String, on host: String, phase: String = "Running", isReady: Bool = true
    ) {
        var pod = Pod(namespace: "web", name: application)
        pod.labels = ["app": application]
        pod.nodeName = host
        pod.json["status", "phase"] = .string(phase)
        pod.set(Condition(.ready, .init(isReady), reason: "Test"), now: now)
        site.put(pod)
    }

    /// Creates or replaces the PodDisruptionBudget of `application`.
    public mutating func setBudget(
        _ application: String, disruptionsAllowed: Int = 0, healthy: Int = 1, policy: String? = nil
    ) {
        var budget = PodDisruptionBudget(namespace: "web", name: application)
        budget.json["spec", "selector"] = ["matchLabels": ["app": .string(application)]]
        budget.json["spec", "unhealthyPodEvictionPolicy"] = policy.map { .string($0) }
        budget.json["status"] = [
            "disruptionsAllowed": JSONValue(disruptionsAllowed), "currentHealthy": JSONValue(healthy),
            "desiredHealthy": 1,
        ]
        site.put(budget)
    }
}
