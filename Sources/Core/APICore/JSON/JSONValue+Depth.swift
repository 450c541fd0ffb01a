extension JSONValue {
    /// Whether arrays and objects are nested more than `limit` levels deep, counted as in ``JSONLimits/depth``.
    /// Descends no further than that.
    public func isDeeper(than limit: Int) -> Bool {
        switch self {
        case .array(let elements): limit <= 0 || elements.contains { $0.isDeeper(than: limit - 1) }
        case .object(let object): limit <= 0 || object.contains { $0.value.isDeeper(than: limit - 1) }
        default: false
        }
    }
}
