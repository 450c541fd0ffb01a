public import CorbelAPI
import Revisions
import YAML

extension [RevertedEdit] {
    /// Returns a profile without the edits. Its values and manifests are merged by field, so a reverted value stays out
    /// however it is formatted, and its neighbours can change.
    public func undone(in profile: ClusterProfile) -> ClusterProfile {
        undone(in: profile, texts: YAMLMerge.merged)
    }

    /// Returns a warning if the edits change a profile.
    public func warning(about profile: ClusterProfile) -> Finding? {
        let kept = undone(in: profile)
        guard kept != profile else { return nil }
        let layers = Set(kept.layers).symmetricDifference(profile.layers).map { $0.name }
        let place = layers.isEmpty ? "variables" : "layer " + Set(layers).sorted().joined(separator: " and ")
        return Finding(
            .warns, .revertedEdit,
            message: "the profile \(profile.profileName) \(profile.version) still has a reverted change in its "
                + "\(place), which stays out of this cluster")
    }
}

/// A three-way merge of YAML with macros. A text that changes loses its comments.
private enum YAMLMerge {
    static func merged(from base: String, to other: String, into current: String) -> String? {
        guard let old = documents(in: base), let new = documents(in: other), let own = documents(in: current) else {
            return nil
        }
        let merged = JSONValue.merging(from: old, to: new.padded(like: old, for: own), into: own, texts: merged)
        guard merged != own else { return current }
        return MacroTemplate.text(of: merged?.arrayValue?.compactMap { $0["document"] } ?? [])
    }

    /// Returns the documents under the names of their objects; `nil` unless all are mappings.
    private static func documents(in text: String) -> JSONValue? {
        guard let parsed = try? MacroTemplate(parsing: text).documents.map(\.value).filter({ !$0.isNull }),
            parsed.allSatisfy({ $0.objectValue != nil })
        else { return nil }
        let named = parsed.map { document -> JSONValue in
            let parts = [document["kind"], document["metadata", "namespace"], document["metadata", "name"]]
            return ["name": .string(parts.map { $0?.stringValue ?? "" }.joined(separator: "/")), "document": document]
        }
        return .array(named)
    }
}

extension JSONValue {
    /// Adds an empty mapping for each that only `base` has and that `current` has changed, so that the merge removes
    /// the unchanged fields of that mapping.
    fileprivate func padded(like base: JSONValue?, for current: JSONValue?) -> JSONValue {
        // Values are a single document without a name.
        if let base = base?.arrayValue, let current = current?.arrayValue, base.count == 1, current.count == 1,
            base[0]["name"] == "//", let own = arrayValue, own.count <= 1
        {
            return [(own.first ?? ["name": "//"]).padded(like: base[0], for: current[0])]
        }
        guard objectValue != nil else { return self }
        var padded = self
        for (key, old) in base?.objectValue ?? [:] where old.objectValue != nil && current?[key]?.objectValue != nil {
            if old != current?[key] { padded[key] = (self[key] ?? [:]).padded(like: old, for: current?[key]) }
        }
        return padded
    }
}
