import CorbelAPI
import OCI

/// Finds the container images that objects name: those of pods, and those that an operator is told to start.
///
/// The latter can be in any argument, variable, ConfigMap or custom resource, and are recognized by ``ImageMentions``.
struct ContainerImages {
    private static let containerLists: Set = ["containers", "initContainers", "ephemeralContainers"]
    /// Schemas name images only as examples, and nothing of a Secret may show in a revision.
    private static let skipped = [CustomResourceDefinition.groupKind, Secret.groupKind]
    /// What Istio's webhook replaces with the image of its proxy.
    private static let injectedImage = "auto"

    private(set) var found: Set<ImageReference> = []
    /// The images of containers whose names contain a sensitive value, with a placeholder for that value.
    private(set) var concealed: Set<String> = []

    init(in objects: [Unstructured]) {
        for object in objects where !Self.skipped.contains(object.groupKind) { collect(from: object.json, key: "") }
    }

    /// - Parameter key: The name of the field that has `tree` as its value, or as an element.
    private mutating func collect(from tree: JSONValue, key: String) {
        if let text = tree.stringValue { return found.formUnion(ImageMentions.images(in: text, key: key)) }
        if let elements = tree.arrayValue {
            // In a command line, a flag and its value may be two elements.
            collect(from: .string(elements.compactMap(\.stringValue).joined(separator: "\n")), key: key)
            for element in elements where element.stringValue == nil { collect(from: element, key: key) }
        }
        guard let fields = tree.objectValue else { return }
        collect(fromPartsIn: tree, key: key)
        for (name, value) in fields {
            switch name {
            case "metadata": collect(fromAnnotations: value["annotations"]?.objectValue ?? [:])
            case "value": collect(from: value, key: tree["name"]?.stringValue ?? key)
            case "image" where Self.containerLists.contains(key) && value.stringValue != nil,
                "reference" where key == "image":
                add(ofPod: value.stringValue ?? "")
            default: collect(from: value, key: key == "images" && value.stringValue != nil ? "image" : name)
            }
        }
    }

    /// Adds the image of a container or of a volume, which needs no tag.
    private mutating func add(ofPod name: String) {
        if let image = ImageMentions.reference(name) {
            if name != Self.injectedImage { found.insert(image) }
        } else if name.hasPlaceholder {
            concealed.insert(name)
        }
    }

    /// A webhook may read the image of its sidecar from an annotation. Other annotations only describe the object.
    private mutating func collect(fromAnnotations annotations: JSONObject) {
        for (name, value) in annotations where name.lowercased().hasSuffix("image") { collect(from: value, key: name) }
    }

    /// Custom resources often split a name, as in `image: {repository: example.com/web, tag: "1.0"}`.
    private mutating func collect(fromPartsIn tree: JSONValue, key: String) {
        let text = { (name: String) in tree[name]?.stringValue.flatMap { $0.isEmpty ? nil : $0 } }
        let tag = (text("tag") ?? text("version")).map { Digest($0) == nil ? ":\($0)" : "@\($0)" } ?? ""
        let version = tag + (text("digest").map { "@\($0)" } ?? "")
        guard !version.isEmpty, text("image") != nil || key.lowercased().hasSuffix("image") else { return }
        let name = [text("registry"), text("repository"), text("image") ?? text("name")].compactMap(\.self)
        if let image = ImageMentions.reference(name.joined(separator: "/") + version) { found.insert(image) }
    }
}
