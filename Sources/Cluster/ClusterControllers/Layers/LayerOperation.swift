import CorbelAPI

/// The progress of the installation, upgrade or deletion of a layer. It is recorded in the layer's inventory before
/// its next step starts, so that no hook runs twice. A layer without hooks needs one only for its deletion.
///
///     phase        installation, upgrade                  deletion                       ends when
///     pre          Namespaces and CRDs, then the hooks    the hooks                      all hooks have finished
///     objects      apply and prune                        delete all but Namespaces      nothing is left to write
///     post         the hooks                              the hooks                      all hooks have finished
///     namespaces   -                                      delete the Namespaces          they are gone
///     done         correct drift                          report what was left behind    the manifests change
///
/// Hooks run one at a time, and are deleted by their policies before their phase ends. Other manifests start a new
/// operation, whatever the phase.
struct LayerOperation: Hashable {
    enum Verb: String, CaseIterable {
        case install, upgrade, delete
    }

    enum Phase: String, CaseIterable {
        case pre, objects, post, namespaces, done
    }

    let verb: Verb
    /// The digest of the manifests; empty for a deletion.
    let digest: String
    /// Tells apart operations with the same manifests.
    private let id: String
    private(set) var phase = Phase.pre
    /// The number of hooks of the phase that have finished.
    var finishedHooks = 0

    /// Returns the recorded operation if it still applies, and otherwise a new one.
    ///
    /// - Parameter digest: The digest of the manifests; `nil` if the layer has been removed.
    static func reaching(_ digest: String?, after inventory: LayerInventory, now: Timestamp) -> LayerOperation {
        let last = inventory.operation
        if let last, last.digest == digest ?? "" { return last }
        let isInstalled =
            last.map { $0.verb == .upgrade || $0.verb == .install && $0.phase == .done }
            ?? inventory.entries.values.contains { !$0.digest.isEmpty }
        return LayerOperation(digest == nil ? .delete : isInstalled ? .upgrade : .install, digest ?? "", now: now)
    }

    private init(_ verb: Verb, _ digest: String, now: Timestamp) {
        self.verb = verb
        self.digest = digest
        id = String(now.microseconds)
    }

    init?(json: JSONValue) {
        guard let verb = json["verb"]?.stringValue.flatMap(Verb.init),
            let phase = json["phase"]?.stringValue.flatMap(Phase.init)
        else { return nil }
        self.verb = verb
        digest = json["digest"]?.stringValue ?? ""
        id = json["id"]?.stringValue ?? ""
        self.phase = phase
        finishedHooks = max(0, json["finishedHooks"]?.intValue ?? 0)
    }

    var json: JSONValue {
        [
            "verb": .string(verb.rawValue), "digest": .string(digest), "id": .string(id),
            "phase": .string(phase.rawValue), "finishedHooks": JSONValue(finishedHooks),
        ]
    }

    /// The value of `helm.sh/hook` for this phase, such as `pre-install`. No hook has that of another phase than `pre`
    /// and `post`.
    var event: String { "\(phase.rawValue)-\(verb.rawValue)" }
    /// Identifies the run of this phase's hooks.
    var run: String { "\(event)-\(id)-\(digest)" }

    mutating func startNextPhase() {
        phase = Phase.allCases.drop { $0 != phase }.dropFirst().first ?? .done
        finishedHooks = 0
    }
}
