public import CorbelAPI

/// JSON Merge Patch (RFC 7386).
public enum MergePatch {
    /// Returns the document with the fields of `patch` merged into it: null removes a field, objects merge, and
    /// anything else replaces.
    public static func apply(_ patch: JSONValue, to document: JSONValue) -> JSONValue {
        guard let fields = patch.objectValue else { return patch }
        return .object(
            (document.objectValue ?? [:]).merging(fields) { _, old, new in
                new.isNull ? nil : apply(new, to: old ?? .null)
            })
    }

    /// Returns the smallest patch that turns `old` into `new`, which is an empty object if the two are equal objects.
    ///
    /// A merge patch cannot set a field to null: a null in `new` becomes the removal of the field.
    public static func make(from old: JSONValue, to new: JSONValue) -> JSONValue {
        guard let before = old.objectValue, let after = new.objectValue else { return new }
        var patch = JSONObject()
        for (key, _) in before where after[key] == nil { patch[key] = .null }
        for (key, value) in after {
            guard let previous = before[key] else {
                patch[key] = value
                continue
            }
            guard previous != value else { continue }
            patch[key] = make(from: previous, to: value)
        }
        return .object(patch)
    }
}
