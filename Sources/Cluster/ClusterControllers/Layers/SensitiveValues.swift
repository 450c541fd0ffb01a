import CorbelAPI

/// The values for the placeholders of a layer, as far as the layer's Secret has them. An entry never changes: a
/// placeholder has the fingerprint of its value.
struct SensitiveValues: Equatable {
    /// The values in base64.
    private var entries: [String: String] = [:]

    init() {}

    init(of layer: RevisionLayer, _ scope: ClusterScope) {
        let keys = layer.secretKeys
        guard !keys.isEmpty, let secret: Secret = scope.find(ObjectName.layerSecret(layer.name, of: scope.name))
        else { return }
        let data = secret.encodedData
        for key in keys { entries[key] = data[key] }
    }

    var values: [String: String] { entries.compactMapValues { Base64.decode($0).map { String(repairing: $0) } } }
}
