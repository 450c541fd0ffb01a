public import CorbelAPI
import Synchronization

/// Lets cached objects share the storage of their equal parts.
///
/// An object shares with the previous one of its kind, and so with all that are alike. The contents of `spec.layers`
/// are also interned: the cache has every revision of every cluster, each with all of its manifests, and most of these
/// are the same in the revisions before it, and in those of other clusters with the same profiles.
public final class SharedStorage: Sendable {
    /// The number of parts at which the table is cleared, so that parts of deleted revisions are released.
    private static let limit = 10_000

    /// The memory of the parts at which the table is cleared, in bytes.
    private static let footprintLimit = 128 << 20

    private struct Table {
        var values: Set<JSONValue> = []
        var footprint = 0
    }

    private let parts = Mutex(Table())
    /// The previous object of each kind.
    private let previous = Mutex<[String: JSONValue]>([:])

    public init() {}

    /// Returns an equal object that shares storage with earlier objects.
    public func sharing(_ object: Unstructured) -> Unstructured {
        let kind = object.json["kind"]?.stringValue ?? ""
        let json = previous.withLock { $0[kind] }.map(object.json.sharingStorage) ?? object.json
        let shared = internedLayers(of: Unstructured(json: json))
        previous.withLock { $0[kind] = shared.json }
        return shared
    }

    private func internedLayers(of object: Unstructured) -> Unstructured {
        guard let layers = object.spec["layers"]?.arrayValue else { return object }
        var shared = object
        // Assigning an equal value is skipped, so the field is removed first.
        shared.json["spec", "layers"] = nil
        shared.json["spec", "layers"] = parts.withLock { parts in
            .array(layers.map { Self.sharing($0, &parts) })
        }
        return shared
    }

    /// Shares the fields of a layer one by one, and its manifests too: often only one of them names the cluster.
    private static func sharing(_ layer: JSONValue, _ parts: inout Table) -> JSONValue {
        guard let fields = layer.objectValue else { return layer }
        func share(_ value: JSONValue) -> JSONValue {
            if parts.values.count >= limit || parts.footprint >= footprintLimit { parts = Table() }
            let (isNew, member) = parts.values.insert(value)
            if isNew { parts.footprint += value.footprint }
            return member
        }
        return .object(
            fields.compactMapValues { _, field in
                guard let elements = field.arrayValue else { return share(field) }
                return .array(elements.map(share))
            })
    }
}
