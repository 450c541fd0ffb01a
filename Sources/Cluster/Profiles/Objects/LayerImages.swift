import CorbelAPI
import OCI

/// The container images that a layer needs from a registry: those in its objects and those that it lists, without those
/// that it excludes.
struct LayerImages {
    /// The maximum number of warnings for a layer.
    private static let warningLimit = 10

    /// The images with their registries, sorted.
    let names: [String]
    let warnings: [String]

    /// - Parameter ofPack: The images that the layer's pack lists.
    init(of layer: RevisionLayer, ofPack: [String]) {
        let (settings, objects) = (PackSettings(values: layer.values), ContainerImages(in: layer.manifests))
        var images = objects.found
        var warnings = objects.concealed.sorted().map {
            "bundles lack the image \($0), whose name has a sensitive value: list it in pack.content.images"
        }
        // Palette's profiles list the OS image too, which is not a container image here.
        let osImage = layer.values["options", "system", "uri"]?.stringValue ?? ""
        for name in ofPack + settings.images where name != osImage && !osImage.hasPrefix("\(name)@") {
            if let image = ImageReference(name) {
                images.insert(image)
            } else {
                warnings.append("the listed image \"\(name)\" is left out: expected a name such as example.com/web:1.0")
            }
        }
        let excluded = settings.excludedImages.map { (name: $0, pattern: Self.pattern($0)) }
        let (patterns, matched) = (Set(excluded.map(\.pattern)), Set(images.flatMap(Self.patterns(matching:))))
        warnings += excluded.filter { !matched.contains($0.pattern) }.map {
            "pack.content.excludeImages: \"\($0.name)\" has no effect, because the layer has no such image"
        }
        names = images.filter { patterns.isDisjoint(with: Self.patterns(matching: $0)) }.map(\.description).sorted()
        self.warnings = Array(warnings.prefix(Self.warningLimit))
    }

    /// Completes a name with its registry, but not with the tag `latest`: without a tag, it stands for all versions.
    private static func pattern(_ name: String) -> String {
        guard var image = ImageReference(name) else { return name }
        if name.split(separator: "/").last?.contains(":") != true { image.tag = nil }
        return image.description
    }

    private static func patterns(matching image: ImageReference) -> [String] {
        let repository = "\(image.registry)/\(image.repository)"
        return [repository, image.tag.map { "\(repository):\($0)" }, image.description].compactMap(\.self)
    }
}
