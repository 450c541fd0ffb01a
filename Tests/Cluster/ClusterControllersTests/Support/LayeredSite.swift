import ControlLoop
import CorbelAPI
import ClusterControllers
import Revisions

/// The layer reconciler in a real `ControllerStateMachine`, with a running site that accepts or rejects its writes.
struct LayeredSite {
    private static let key = ControllerStateMachine.WorkKey("layers", Cluster.key(namespace: "site", name: "edge"))

    var plane = TestWorld.running().site
    /// The API server's objection to a manifest, given the existing objects; `nil` if there is none.
    var objection: (Unstructured, Snapshot) -> StatusError? = { _, _ in nil }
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
        for var revision in plane.snapshot.list(ClusterRevision.self) {
            var layers = revision.layers
            for index in layers.indices where layers[index].name == "web" {
                layers[index].manifests = body(layers[index].manifests)
            }
            revision.json["spec", "layers"] = .array(layers.map(\.json))
            plane.put(revision)
        }
    }

    /// Renames the layer `web`.
    mutating func renameLayer(to name: String) {
        for var revision in plane.snapshot.list(ClusterRevision.self) {
            var layers = revision.layers
            for index in layers.indices where layers[index].name == "web" { layers[index].name = name }
            revision.json["spec", "layers"] = .array(layers.map(\.json))
            plane.put(revision)
        }
    }

    /// Removes the layer `web`.
    mutating func removeLayer() {
        for var revision in plane.snapshot.list(ClusterRevision.self) {
            revision.json["spec", "layers"] = .array(revision.layers.filter { $0.name != "web" }.map(\.json))
            plane.put(revision)
        }
    }

    /// Runs the reconciler once a minute for the given time.
    mutating func run(minutes: Int = 10) {
        for _ in 0..<minutes {
            now = now + .seconds(60)
            let news = machine.kinds.map { kind in
                ControllerStateMachine.Event.listed(
                    kind, plane.snapshot.list(kind), resourceVersion: String(plane.version))
            }
            var actions = machine.handle(news + [.tick], now: now, wallClock: now, random: 0)
            while !actions.isEmpty {
                guard case .perform(let work) = actions.removeFirst() else { continue }
                var results: [ControllerStateMachine.WriteResult] = []
                while let intent = work.next(after: results) { results.append(answer(to: intent)) }
                actions += machine.handle([.performed(work.key, results)], now: now, wallClock: now, random: 0)
            }
        }
    }

    /// Establishes every CustomResourceDefinition, as an API server does.
    private mutating func serveKinds() {
        for var definition in plane.snapshot.list(CustomResourceDefinition.groupKind)
        where !definition.isTrue("Established") {
            definition.set(Condition("Established", .isTrue, reason: "InitialNamesAccepted"), now: now)
            plane.put(definition)
        }
    }

    private mutating func answer(to intent: Mutation) -> ControllerStateMachine.WriteResult {
        if case .applyManifest(let manifest, _) = intent, let error = objection(manifest, plane.snapshot) {
            return .failed(error)
        }
        do {
            try plane.perform(intent, now: now)
            serveKinds()
            return .done(intent.target.flatMap { plane.snapshot[$0] })
        } catch {
            return .failed(StatusError(.conflict, "\(error)"))
        }
    }
}
