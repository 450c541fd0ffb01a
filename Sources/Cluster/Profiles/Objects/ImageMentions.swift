import CorbelAPI
import OCI

/// Recognizes the names of images in text of any format, such as a command line, YAML, JSON or a script.
///
/// `redis:6379` and `kube-system/dns:53` are valid names of images too. So a word counts only if it has a tag or a
/// digest, and if either the word before it calls it an image, or it has a form that little else has.
enum ImageMentions {
    /// The longest name in bytes: a registry, a repository, a tag and a digest.
    private static let lengthLimit = 720

    /// Returns the images in `text`, except in lines that are comments. Takes linear time.
    ///
    /// - Parameter key: The name of the field or the variable that has the text.
    static func images(in text: String, key: String) -> [ImageReference] {
        let colon = UInt8(ascii: ":")
        guard text.utf8.contains(colon) else { return [] }
        var (images, label): ([ImageReference], ArraySlice<UInt8>) = ([], ArraySlice(key.utf8))
        for line in Array(text.utf8).split(separator: UInt8(ascii: "\n")) {
            let words = line.split(whereSeparator: isSeparator)
            guard words.first?.first != UInt8(ascii: "#") else { continue }
            // A single character is punctuation between a key and its value.
            for word in words where word.count > 1 {
                if word.dropLast().contains(colon), let image = image(word, after: label.suffix(lengthLimit)) {
                    images.append(image)
                } else {
                    label = word.last == colon ? word.dropLast() : word
                }
            }
        }
        return images
    }

    /// Parses a name; `nil` if it is invalid, or has a wildcard or a variable such as `$(REGISTRY)`.
    static func reference(_ name: String) -> ImageReference? {
        guard name.utf8.count <= lengthLimit, let image = ImageReference(name) else { return nil }
        return image.mirror(in: "project") == nil ? nil : image
    }

    private static func image(_ word: ArraySlice<UInt8>, after label: ArraySlice<UInt8>) -> ImageReference? {
        let name = String(repairing: word)
        let components = name.split(separator: "/")
        guard components.last?.contains(":") == true, let image = reference(name),
            image.repository.description.split(separator: "/").last?.contains(where: \.isLetter) == true
        else { return nil }
        guard image.digest == nil, let tag = image.tag else { return image }
        let label = String(repairing: label).lowercased()
        if label.hasSuffix("image") || label.hasSuffix("images") { return image }
        let isPort = tag.allSatisfy(\.isNumber)
        if label.contains("image"), components.count > 1 || !isPort { return image }
        guard components.count > 1 else { return nil }
        let isVersion = tag == "latest" || (!isPort && tag.trimmingPrefix("v").first?.isNumber == true)
        // Labels and taints have a domain too, but only one slash.
        return isVersion || (components.count > 2 && name.hasPrefix(image.registry)) ? image : nil
    }

    /// An opening brace is not a separator, so that `web:v{{ .version }}` does not yield the tag `v`.
    private static func isSeparator(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case " ", "\t", "\r", "\"", "'", "\\", ",", ";", "=", "[", "]", "}": true
        default: false
        }
    }
}
