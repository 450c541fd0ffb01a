import APIMachinery
public import CorbelAPI
import Profiles
import Reports
import Revisions

extension Manifest {
    /// Returns the objects for a pack, without what a server has added to them. They are validated as the hub does
    /// when it resolves a cluster, except for values with macros, which are not expanded yet.
    ///
    /// - Throws: `UserFacingError` with the location of an invalid or repeated object.
    public static func objectsOfPack(_ manifests: [Manifest]) throws -> [Unstructured] {
        var locations: [ObjectKey: String] = [:]
        return try manifests.map { manifest in
            let object = Unstructured(json: manifest.object.withoutServerFields)
            var named = object
            if object.name.isEmpty { named.name = (object.json["metadata", "generateName"]?.stringValue ?? "") + "x" }
            let errors = ManifestValidation.problems(of: named)
            if let error = errors.first(where: { !MacroText.containsMacro($0.value?.stringValue ?? "") }) {
                throw UserFacingError("\(manifest.location): \(error)", hint: "correct the manifest")
            }
            // A chart may have an object as a hook for several events, and as a regular object too.
            guard !object.name.isEmpty, object.hookEvents.isEmpty else { return object }
            if let other = locations.updateValue(manifest.location, forKey: object.key) {
                throw UserFacingError("\(manifest.location): the same object as \(other)", hint: "remove one of them")
            }
            return object
        }
    }
}
