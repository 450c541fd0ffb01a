import ControlLoop
import CorbelAPI
import Digests
import Revisions

/// An object of a layer, and its state in the cluster.
struct LayerObject {
    enum State: Hashable {
        /// The object matches its manifest, as far as can be observed.
        case inSync
        /// The manifest has changed since it was last applied.
        case changed
        /// Another client has changed or deleted the object.
        case drifted
        /// Another client undoes every correction, so the object is left alone for this long.
        case contested(Duration)
    }

    /// The manifest to apply: the layer's manifest without `ForeignFields`, and with the `PodConfiguration` hash if
    /// that has changed.
    let manifest: Unstructured
    /// The digest of the layer's manifest, with fingerprints in place of the sensitive values.
    let digest: String
    let live: Unstructured?
    let state: State
    /// The error from the last attempt to apply the object, if any.
    let refusal: RefusedWrite?
    /// The hash of the configuration that its pods read when it was installed.
    let configuration: String?
    private let entry: LayerInventory.Entry

    /// - Parameters:
    ///   - masked: The manifest with fingerprints in place of the sensitive values.
    ///   - configuration: The hash of the configuration that its pods are to read.
    init(
        _ manifest: Unstructured, masked: Unstructured, configuration: String?, _ entry: LayerInventory.Entry,
        in snapshot: Snapshot, now: Timestamp
    ) {
        self.configuration = entry.configuration ?? configuration
        var (manifest, masked) = (manifest, masked)
        if let configuration, configuration != self.configuration {
            let annotation = PodConfiguration.annotation
            manifest.json["spec", "template", "metadata", "annotations", annotation] = .string(configuration)
            masked.json["spec", "template", "metadata", "annotations", annotation] = .string(configuration)
        }
        let live = snapshot[manifest.key]
        let applied = live.map { ForeignFields.removed(from: manifest, as: $0) } ?? manifest
        self.manifest = applied
        self.live = live
        self.entry = entry
        digest = SHA256Digest.prefixed(of: masked.json.encoded)
        state = entry.digest == digest ? Self.state(of: live, applied, entry, now: now) : .changed
        refusal = state == .inSync ? nil : snapshot.waits.refusal(of: manifest.key)
    }

    var key: ObjectKey { manifest.key }

    /// Whether the object is to be applied now.
    var isDue: Bool {
        switch state {
        case .changed, .drifted: true
        case .inSync, .contested: false
        }
    }

    /// The path of the first field whose live value differs from the manifest, or `nil` if there is none.
    var difference: ValuePath? { live?.json.firstDifference(from: manifest.json) }

    /// Whether the object is missing because another client keeps deleting it.
    var isRepeatedlyDeleted: Bool {
        if case .contested = state { live == nil } else { false }
    }

    /// Whether the object has to be deleted and created again: a Job, which is mostly immutable. A Job that the layer
    /// has never applied belongs to someone else, and stays.
    var isReplaced: Bool {
        manifest.groupKind == LayerPlan.job && refusal?.violatesImmutability == true && !entry.digest.isEmpty
    }

    /// The inventory entry if nothing is written.
    var recorded: LayerInventory.Entry {
        var recorded = entry
        recorded.configuration = configuration
        // Nobody has changed the object since the last correction, so the difference is the API server's normalisation.
        if let live, entry.correction?.version == DriftCorrection.version(of: live) { recorded.correction?.count = 0 }
        return recorded
    }

    /// Returns the inventory entry once the object is applied.
    func applied(now: Timestamp) -> LayerInventory.Entry {
        var applied = LayerInventory.Entry(digest: digest, configuration: configuration)
        guard live != nil || state == .drifted else { return applied }
        var correction = DriftCorrection(version: live.map { DriftCorrection.version(of: $0) } ?? "")
        if state == .drifted {
            (correction.count, correction.at) = ((entry.correction?.consecutiveCount(now: now) ?? 0) + 1, now)
        }
        applied.correction = correction
        return applied
    }

    /// Returns the state of an object whose manifest has been applied.
    private static func state(
        of live: Unstructured?, _ manifest: Unstructured, _ entry: LayerInventory.Entry, now: Timestamp
    ) -> State {
        guard LayerPlan.observedKinds.contains(manifest.groupKind) else { return .inSync }
        if let live, live.isDeleting || live.json.contains(manifest.json) { return .inSync }
        // The first deletion is repaired at once, even after other changes.
        guard let correction = entry.correction, live != nil || correction.version.isEmpty else { return .drifted }
        if let live, correction.version == DriftCorrection.version(of: live) { return .inSync }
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
