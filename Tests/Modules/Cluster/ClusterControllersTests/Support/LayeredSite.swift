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
    var establishesDefinitions = true
    /// The blobs that can be loaded.
    var blobs: [BlobReference: JSONValue] = [:]
    private var loads: [BlobReference] = []
    private var machine = ControllerStateMachine(reconcilers: [LayerReconciler()])
    private(set) var now = TestWorld.running().now

    /// - Parameter manifests: The manifests of the layer `web` in addition to its Deployment.
    init(_ manifests: [JSONValue]) { add(manifests) }

    /// The messages of the reconciler's waits, including those for rejected writes.
    var waits: [String] {
        machine.cache.snapshot.waits.of(Self.key.reconciler).flatMap(\.waits).map(\.message)
    }

    var watchedKinds: [GroupKind] { machine.kinds }

    /// `status.layers` as it would be written now.
    var layerStatuses: [LayerStatus] {
        let key = EdgeCluster.key(namespace: "site", name: "edge")
        let outcome = ClusterStatusReconciler(gathering: [], reportsLayers: true)
            .reconcile(key, in: server.snapshot, now: now)
        guard case .updateStatus(let written)? = outcome.mutations.first else { return [] }
        return (written.json["status", "layers"]?.arrayValue ?? []).map { LayerStatus(json: $0) }
    }

    /// Adds objects to the layer `web`, in place of those with the same key.
    mutating func add(_ manifests: [JSONValue]) {
        let new = manifests.map(Unstructured.init(json:))
        change { old in old.filter { object in !new.contains { $0.key == object.key } } + new }
    }

    /// Changes the manifests of the layer `web`.
    mutating func change(_ body: ([Unstructured]) -> [Unstructured]) {
        changeLayer { $0.manifests = body($0.manifests) }
    }

    /// Renames the layer `web`.
    mutating func renameLayer(to name: String) { changeLayer { $0.name = name } }

    mutating func changeLayer(_ body: (inout RevisionLayer) -> Void) {
        for var revision in server.snapshot.list(ClusterRevision.self) {
            var layers = revision.layers
            for index in layers.indices where layers[index].name == "web" { body(&layers[index]) }
            revision.json["spec", "layers"] = .array(layers.map(\.json))
            server.put(revision)
        }
    }

    /// Makes the layer `web` refer to its manifests by digest, and returns the blob.
    mutating func detachContent() -> [BlobReference: JSONValue] {
        var detached: [BlobReference: JSONValue] = [:]
        changeLayer { layer in
            let (stored, blob) = layer.detachingContent
            if let reference = stored.content, let blob { detached[reference] = try? JSONValue(parsing: blob) }
            layer = stored
        }
        return detached
    }

    /// Switches to a new revision with changed layers. The previous revision stays as it is.
    mutating func advanceRevision(_ body: (inout [RevisionLayer]) -> Void) {
        guard var revision = server.snapshot.list(ClusterRevision.self).last else { return }
        revision.name += "x"
        revision.uid = ""
        var layers = revision.layers
        body(&layers)
        revision.layers = layers
        server.put(revision)
        server.change(Cluster.self, "edge") { $0.annotations[Annotation.revision] = revision.name }
    }

    /// Replaces the reconciler's process, as a new leader does.
    mutating func restart() {
        machine = ControllerStateMachine(reconcilers: [LayerReconciler()])
        loads = []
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
            serveKinds()
            var events = machine.kinds.map { kind in
                ControllerStateMachine.Event.listed(
                    kind, server.snapshot.list(kind), resourceVersion: String(server.version))
            }
            for blob in loads {
                events.append(.loaded(blob, blobs[blob].map { .loaded($0) } ?? .failed("no such blob")))
            }
            loads = []
            var actions = machine.handle(events + [.tick], now: now, wallClock: now, random: 0)
            while !actions.isEmpty {
                let action = actions.removeFirst()
                if case .load(let blob, _) = action { loads.append(blob) }
                guard case .perform(let work) = action else { continue }
                var results: [ControllerStateMachine.WriteResult] = []
                while let mutation = work.next(after: results) { results.append(result(of: mutation)) }
                actions += machine.handle([.performed(work.key, results)], now: now, wallClock: now, random: 0)
            }
        }
    }

    /// Establishes every CustomResourceDefinition, as an API server does.
    private mutating func serveKinds() {
        for var definition in server.snapshot.list(CustomResourceDefinition.groupKind)
        where establishesDefinitions && !definition.isTrue(.established) {
            definition.set(Condition(.established, .isTrue, reason: "InitialNamesAccepted"), now: now)
            server.put(definition)
        }
    }

    private mutating func result(of mutation: Mutation) -> ControllerStateMachine.WriteResult {
        if case .applyManifest(let manifest, _, _) = mutation, let error = validate(manifest, server.snapshot) {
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
