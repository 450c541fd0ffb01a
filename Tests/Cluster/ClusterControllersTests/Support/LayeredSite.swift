import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Revisions

/// The layer reconciler in a real `ControllerStateMachine`, with a running site that accepts or rejects its writes.
struct LayeredSite {
    private static let key = ControllerStateMachine.WorkKey("layers", Cluster.key(namespace: "site", name: "edge"))

    var server = TestWorld.running().site
    /// Returns the error with which the API server rejects a manifest, given the existing objects; `nil` to accept it.
    var validate: (Unstructured, Snapshot) -> StatusError? = { _, _ in nil }
    private var machine = ControllerStateMachine(reconcilers: [LayerReconciler()])
    private(set) var now = TestWorld.running().now

    /// - Parameter manifests: The manifests of the layer `web` in addition to its Deployment.
    init(_ manifests: [JSONValue]) { add(manifests) }

    /// The messages of the reconciler's waits, including those for rejected writes.
    var waits: [String] {
        machine.cache.snapshot.waits.of(Self.key.reconciler).flatMap(\.waits).map(\.message)
    }

    /// Adds objects to the layer `web`, in place of those with the same key.
    mutating func add(_ manifests: [JSONValue]) {
        let new = manifests.map(Unstructured.init(json:))
        change { old in old.filter { object in !new.contains { $0.key == object.key } } + new }
    }

    /// Changes the manifests of the layer `web`.
    mutating func change(_ body: ([Unstructured]) -> [Unstructured]) {
        for var revision in server.snapshot.list(ClusterRevision.self) {
            var layers = revision.layers
            for index in layers.indices where layers[index].name == "web" {
                layers[index].manifests = body(layers[index].manifests)
            }
            revision.json["spec", "layers"] = .array(layers.map(\.json))
            server.put(revision)
        }
    }

    /// Renames the layer `web`.
    mutating func renameLayer(to name: String) {
        for var revision in server.snapshot.list(ClusterRevision.self) {
            var layers = revision.layers
            for index in layers.indices where layers[index].name == "web" { layers[index].name = name }
            revision.json["spec", "layers"] = .array(layers.map(\.json))
            server.put(revision)
        }
    }

    /// Removes the layer `web`.
    mutating func removeLayer() {
        for var revision in server.snapshot.list(ClusterRevision.self) {
            revision.json["spec", "layers"] = .array(revision.layers.filter { $0.name != "web" }.map(\.json))
            server.put(revision)
        }
    }

    /// Runs the reconciler once a minute for the given time.
    mutating func run(minutes: Int = 10) {
        for _ in 0..<minutes {
            now = now + .seconds(60)
            let events = machine.kinds.map { kind in
                ControllerStateMachine.Event.listed(
                    kind, server.snapshot.list(kind), resourceVersion: String(server.version))
            }
            var actions = machine.handle(events + [.tick], now: now, wallClock: now, random: 0)
            while !actions.isEmpty {
                guard case .perform(let work) = actions.removeFirst() else { continue }
                var results: [ControllerStateMachine.WriteResult] = []
                while let mutation = work.next(after: results) { results.append(result(of: mutation)) }
                actions += machine.handle([.performed(work.key, results)], now: now, wallClock: now, random: 0)
            }
        }
    }

    /// Establishes every CustomResourceDefinition, as an API server does.
    private mutating func serveKinds() {
        for var definition in server.snapshot.list(CustomResourceDefinition.groupKind)
        where !definition.isTrue(.established) {
            definition.set(Condition(.established, .isTrue, reason: "InitialNamesAccepted"), now: now)
            server.put(definition)
        }
    }

    private mutating func result(of mutation: Mutation) -> ControllerStateMachine.WriteResult {
        if case .applyManifest(let manifest, _) = mutation, let error = validate(manifest, server.snapshot) {
            return .failed(error)
        }
        do {
            try server.perform(mutation, now: now)
            serveKinds()
            return .done(mutation.target.flatMap { server.snapshot[$0] })
        } catch {
            return .failed(StatusError(.conflict, "\(error)"))
        }
    }
}
