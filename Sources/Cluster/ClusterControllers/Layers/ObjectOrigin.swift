import CorbelAPI

/// Who has created an object that a layer has applied. That decides what becomes of it when the layer drops it.
enum ObjectOrigin {
    /// A layer has. The object is deleted.
    case created
    /// Another client has. The object gets its `EarlierValues` back.
    case amended
    /// Release 0.1.0 has applied it, or its annotation was removed. The object stays as it is.
    case unknown

    /// The write that creates an object also sets this annotation, so no crash can separate the two.
    static let annotation = "corbel.dev/created-by-layer"

    init(of live: Unstructured, _ earlier: EarlierValues) {
        if earlier.record(of: live.key) != nil {
            self = .amended
        } else {
            self = live.annotation(Self.annotation) == "true" ? .created : .unknown
        }
    }
}
