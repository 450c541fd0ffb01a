import CorbelAPI
import OCI
import Revisions

/// Fixes the container images of a revision at the digests that their tags have at the hub.
enum ImagePins {
    /// The value of the Kubernetes layer that turns this on or off.
    static let valuePath = ["pack", "content", "pinImages"]

    /// Whether a cluster pins its images unless its values say otherwise. One that follows tags keeps doing so, since
    /// the change restarts its pods.
    static func isDefault(for input: ResolutionInput) -> Bool {
        guard let running = input.running else { return !input.predatesPodSecurity }
        return running.imageDigests != nil || !input.predatesPodSecurity && tags(in: running.layers).isEmpty
    }

    /// Returns the images that are named only by a tag, sorted.
    static func tags(in layers: [RevisionLayer]) -> [String] {
        Set(layers.flatMap { $0.images }).filter { !$0.contains("@") }.sorted()
    }

    /// Returns an object whose containers name their images with these digests, so that containerd verifies them,
    /// and a moved tag restarts the pods.
    ///
    /// Custom resources stay as they are, since an operator may take the name apart. The hub resolves such a tag.
    static func applying(_ digests: [String: String], to object: Unstructured) -> Unstructured {
        let path: [String]
        switch (object.groupKind.group, object.kind) {
        case (APIGroup.core, "Pod"): path = ["spec"]
        case ("batch", "CronJob"): path = ["spec", "jobTemplate", "spec", "template", "spec"]
        case (APIGroup.apps, _), ("batch", _), (APIGroup.core, "ReplicationController"):
            path = ["spec", "template", "spec"]
        default: return object
        }
        var pinned = object
        for list in ["initContainers", "containers"] {
            guard let containers = object.json[path: path + [list]]?.arrayValue else { continue }
            pinned.json[path: path + [list]] = .array(containers.map { applying(digests, toContainer: $0) })
        }
        return pinned
    }

    private static func applying(_ digests: [String: String], toContainer container: JSONValue) -> JSONValue {
        // Such an image comes with the host's own images, and not from the hub.
        guard container["imagePullPolicy"] != "Never", let name = container["image"]?.stringValue,
            let image = ImageReference(name), let digest = digests[image.description]
        else { return container }
        var pinned = container
        pinned["image"] = .string("\(name)@\(digest)")
        return pinned
    }
}
