import ControlLoop
import CorbelAPI
import Revisions

/// An object of a layer, and its state in the cluster.
struct LayerObject {
    enum State: Hashable {
        /// The object matches its manifest.
        case inSync
        /// The manifest has changed since it was last applied.
        case changed
        /// Another client has changed or deleted the object.
        case drifted
        /// Another client undoes every correction, so the object is left alone for this long.
        case contested(Duration)
        /// Its kind has not been listed yet.
        case unknown
    }

    /// Whether one version of the live object has all fields of one version of the manifest.
    struct Comparison {
        let resourceVersion: String
        let digest: String
        let matches: Bool
    }

    let source: LayerManifest
    /// The digest of the manifest to apply.
    let digest: String
    let live: Unstructured?
    /// The hash of the configuration that its pods read when it was installed.
    let configuration: String?
    /// The hash of the configuration that its pods are to read.
    private let wantedConfiguration: String?
    private(set) var state = State.unknown
    private(set) var comparison: Comparison?
    /// The error from the last attempt to apply the object, if any.
    private(set) var refusal: RefusedWrite?
    /// For an object that does not exist, the origin that it will have.
    let origin: ObjectOrigin
    let resize: VolumeResize?
    private let entry: LayerInventory.Entry

    /// - Parameters:
    ///   - known: An earlier comparison, which is used if it still applies.
    ///   - dataHash: Returns the hash of a ConfigMap or a Secret, if any layer has it.
    init(
        _ source: LayerManifest, _ entry: LayerInventory.Entry, _ known: Comparison?, in snapshot: Snapshot,
        earlier: EarlierValues, now: Timestamp, dataHash: (ObjectKey) -> String?
    ) {
        self.source = source
        self.entry = entry
        let hash = PodConfiguration.hash(of: source.sources, data: dataHash)
        wantedConfiguration = hash
        configuration = entry.configuration ?? hash
        digest = source.digest + (hash == configuration ? "" : hash ?? "")
        let live = snapshot.object(appliedAs: source.key)
        self.live = live
        if let live {
            let isForeign = entry.digest.isEmpty && live.label(LayerInventory.layerLabel) == nil
            origin = isForeign ? .amended : ObjectOrigin(of: live, earlier)
        } else {
            origin = earlier.record(of: source.key) == nil ? .created : .amended
        }
        // Replacing an amended StatefulSet would lose the fields of its creator.
        resize = origin == .amended ? nil : live.flatMap { VolumeResize(of: $0, to: source.object, in: snapshot) }
        if snapshot.unlistedKinds.contains(key.kind) { return }
        if let live, entry.digest == digest {
            let isKnown = known?.digest == digest && known?.resourceVersion == live.resourceVersion
            comparison =
                isKnown
                ? known
                : Comparison(resourceVersion: live.resourceVersion, digest: digest, matches: live.json.contains(wanted))
        }
        state = entry.digest == digest ? stateOfAppliedObject(now: now) : .changed
        if state != .inSync { refusal = snapshot.waits.refusal(of: manifest.key) }
    }

    var key: ObjectKey { source.key }
    var place: LayerPlan.Place { source.place }

    /// The manifest to apply: the layer's manifest without `ForeignFields`, and with the `PodConfiguration` hash if
    /// that has changed.
    var manifest: Unstructured {
        var manifest = source.object
        if let hash = wantedConfiguration, hash != configuration {
            manifest.json["spec", "template", "metadata", "annotations", PodConfiguration.annotation] = .string(hash)
        }
        manifest.json["metadata", "annotations", ObjectOrigin.annotation] = origin == .created ? .some("true") : .none
        if let replicas = keptReplicas { manifest.json["spec", "replicas"] = JSONValue(replicas) }
        guard let live else { return manifest }
        if resize != nil || key.kind == .volumeClaim { manifest = manifest.keepingVolumeSizes(of: live) }
        manifest.namespace = live.namespace
        return ForeignFields.removed(from: manifest, as: live)
    }

    /// The fields that the live object has to contain. It is watched in the server's preferred version. If fields
    /// differ between the versions, they look like values that the server has normalised.
    private var wanted: JSONValue {
        var wanted = manifest.json
        wanted["apiVersion"] = nil
        return wanted
    }

    /// Whether the object is to be applied.
    var isDue: Bool {
        switch state {
        case .changed, .drifted: true
        case .inSync, .contested, .unknown: false
        }
    }

    /// The path of the first field whose live value differs from the manifest, or `nil` if there is none.
    var difference: ValuePath? { live?.json.firstDifference(from: wanted) }

    /// Whether the object is missing because another client keeps deleting it.
    var isRepeatedlyDeleted: Bool {
        if case .contested = state { live == nil } else { false }
    }

    /// Whether the object has to be deleted and created again: a Job, which is mostly immutable. A Job that the layer
    /// has not created belongs to someone else, and stays.
    var isReplaced: Bool {
        key.kind == LayerPlan.job && refusal?.violatesImmutability == true && !entry.digest.isEmpty
            && origin != .amended
    }

    /// The inventory entry if nothing is written.
    var recorded: LayerInventory.Entry {
        var recorded = entry
        recorded.configuration = configuration
        if state == .inSync { recorded.dataHash = source.dataHash }
        if resize != nil, state == .inSync, let replicas = live?.spec["replicas"]?.intValue {
            recorded.replicas = replicas == wantedReplicas ? nil : replicas
            recorded.scaledFrom = wantedReplicas
        }
        // Nobody has changed the object since the last correction, so the difference is the API server's normalisation.
        if let correction = entry.correction, correction.count > 0, correction.version == version {
            recorded.correction?.count = 0
        }
        return recorded
    }

    /// Returns the inventory entry once the object is applied.
    func applied(now: Timestamp) -> LayerInventory.Entry {
        var applied = LayerInventory.Entry(digest: digest, configuration: configuration, dataHash: source.dataHash)
        applied.replicas = keptReplicas
        applied.scaledFrom = entry.scaledFrom
        guard live != nil || state == .drifted else { return applied }
        var correction = DriftCorrection(version: version ?? "")
        if state == .drifted {
            (correction.count, correction.at) = ((entry.correction?.consecutiveCount(now: now) ?? 0) + 1, now)
        }
        applied.correction = correction
        return applied
    }

    private var wantedReplicas: Int { source.object.spec["replicas"]?.intValue ?? 1 }
    private var keptReplicas: Int? { entry.scaledFrom == wantedReplicas ? entry.replicas : nil }
    private var version: String? { live.map { DriftCorrection.version(of: $0, appliedAs: source.object) } }

    private func stateOfAppliedObject(now: Timestamp) -> State {
        if live?.isDeleting == true || comparison?.matches == true { return .inSync }
        if live == nil, source.object.hasTimeToLive { return .inSync }
        // The first deletion is repaired at once, even after other changes.
        guard let correction = entry.correction, live != nil || correction.version.isEmpty else { return .drifted }
        if correction.version == version { return .inSync }
        return correction.backoff(now: now).map(State.contested) ?? .drifted
    }
}

extension JSONValue {
    /// Returns the path of the first field of `wanted` that is missing or different here.
    fileprivate func firstDifference(from wanted: JSONValue, at path: ValuePath = ValuePath()) -> ValuePath? {
        if contains(wanted) { return nil }
        guard let fields = wanted.objectValue, let present = objectValue else { return path }
        for field in fields where !contains(.object(JSONObject([(field.key, field.value)]) { $1 })) {
            let place = path.field(field.key)
            return present[field.key]?.firstDifference(from: field.value, at: place) ?? place
        }
        return path
    }
}
