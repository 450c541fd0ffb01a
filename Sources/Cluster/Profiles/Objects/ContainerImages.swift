import CorbelAPI
import OCI

/// Finds the container images that objects name.
struct ContainerImages {
    private static let containerLists: Set = ["containers", "initContainers", "ephemeralContainers"]
    /// The kinds that contain only data or schemas.
    private static let skipped = [CustomResourceDefinition.groupKind, ConfigMap.groupKind, Secret.groupKind]

    private var names: [String]

    /// The images with their registries, sorted.
    var all: [String] { Set(names.compactMap { ImageReference($0)?.description }).sorted() }

    /// - Parameter listed: The images that the pack lists.
    init(in objects: [Unstructured], listed: [String]) {
        names = listed
        for object in objects where !Self.skipped.contains(object.groupKind) { collect(from: object.json) }
    }

    private mutating func collect(from tree: JSONValue) {
        for element in tree.arrayValue ?? [] { collect(from: element) }
        for (key, value) in tree.objectValue ?? [:] where key != "metadata" {
            if Self.containerLists.contains(key) {
                for container in value.arrayValue ?? [] { collect(fromContainer: container) }
            } else if key == "image" || key.hasSuffix("Image"), let text = value.stringValue {
                addIfVersioned(text)
            } else {
                collect(from: value)
            }
        }
    }

    /// Operators get the images of the pods that they create from their environment or their arguments.
    private mutating func collect(fromContainer container: JSONValue) {
        if let image = container["image"]?.stringValue { names.append(image) }
        for variable in container["env"]?.arrayValue ?? [] {
            guard variable["name"]?.stringValue?.contains("IMAGE") == true else { continue }
            addIfVersioned(variable["value"]?.stringValue ?? "")
        }
        for argument in container["args"]?.stringList ?? [] {
            let flag = argument.prefix { $0 != "=" }
            guard flag.hasSuffix("image") || flag.hasSuffix("reloader") else { continue }
            addIfVersioned(String(argument.dropFirst(flag.count + 1)))
        }
    }

    /// Outside of a container, a name without a tag or a digest is only a part of a reference, or none.
    private mutating func addIfVersioned(_ text: String) {
        if text.split(separator: "/").last?.contains(":") == true { names.append(text) }
    }
}
