import CorbelAPI
import Digests
import Revisions

/// The strings that a chart generates anew in each run, such as passwords and certificates.
///
/// A cluster keeps each original value under a key that follows from its place. A string that only contains such
/// values, like a database's URL, is composed anew, so that the rest of it can change.
struct GeneratedValues {
    /// A string that differs between two runs.
    struct Place {
        var object: Int
        var path: ValuePath
        /// Identifies the place across versions of the chart.
        var name: String
        /// Whether the object has the text in base64.
        var isEncoded = false
        /// The text in each of the two runs.
        var texts: [String]

        init(object: Int, path: ValuePath, name: String, strings: [String], isSecretData: Bool) {
            (self.object, self.path, self.name, texts) = (object, path, name, strings)
            let decoded = strings.compactMap(\.base64Decoded)
            if isSecretData, decoded.count == strings.count { (isEncoded, texts) = (true, decoded) }
        }

        /// Sorts a value before the longer ones that may contain it.
        var order: (Int, String) { (texts[0].utf8.count, name) }

        /// Whether the text is a hash of a password or a whole file, which depend on the values too.
        var isPartlyGenerated: Bool {
            !isPEM && (texts[0].contains("$2a$") || texts[0].contains("\n") || texts[0].contains("://"))
        }

        /// The words that are the same in both runs.
        var commonWords: String {
            let words = texts.map { Set(SecretWords.words(of: $0)) }
            return words[0].intersection(words[1]).sorted().joined(separator: " ")
        }

        /// Whether the text is a certificate or a key in PEM, or that in base64.
        var isPEM: Bool { texts[0].hasPrefix("-----BEGIN") || texts[0].hasPrefix("LS0tLS1CRUdJT") }

        func key(generation: Int) -> String {
            "generated-" + SHA256Digest.hexadecimal(of: Array("\(generation) \(name)".utf8)).prefix(24)
        }
    }

    /// The number of sets of certificates that a layer's Secret can have, for the revisions that are retained.
    private static let generationLimit = 32

    /// The values that are made of no others, the shortest first, each with the place that its key follows from.
    private(set) var originals: [(place: Place, key: String)] = []
    /// The other places, each with a text that has markers for the original values.
    private var composites: [(place: Place, template: String)] = []

    /// - Parameter stored: The entries of the layer's Secret.
    init(places: [Place], stored: [String: String]) {
        let groups = Dictionary(grouping: places, by: \.texts).values.map { $0.sorted { $0.name < $1.name } }
        var originalGroups: [[Place]] = []
        for group in groups.sorted(by: { $0[0].order < $1[0].order }) {
            let templates = [0, 1].map { run in
                Self.template(of: group[0].texts[run], originals: originalGroups.map { $0[0].texts[run] })
            }
            if templates[0] == templates[1] {
                composites += group.map { ($0, templates[0]) }
            } else {
                originalGroups.append(group)
            }
        }
        let current = Self.generation(of: originalGroups.filter { $0[0].isPEM }, stored: stored)
        for (index, group) in originalGroups.enumerated() {
            let generation = group[0].isPEM ? current : 0
            let owner = group.firstIndex { stored[$0.key(generation: generation)] != nil } ?? 0
            originals.append((group[owner], group[owner].key(generation: generation)))
            composites += group.indices.filter { $0 != owner }.map { (group[$0], Self.marker(index, "text")) }
        }
    }

    /// Returns the strings that contain original values.
    ///
    /// - Parameter values: The cluster's own string for each of ``originals``, as it is in its object.
    /// - Returns: With each string its recipe, which identifies it and does not depend on the values.
    func composed(of values: [String]) -> [(place: Place, string: String, recipe: String)] {
        composites.map { place, template in
            var (text, recipe) = (template, "\(place.isEncoded) \(template)")
            for (index, (original, value)) in zip(originals, values).enumerated() {
                let plain = original.place.isEncoded ? value.base64Decoded ?? "" : value
                for (form, string) in [("text", plain), ("base64", plain.base64Encoded)] {
                    text = text.replacing(Self.marker(index, form), with: string)
                    recipe = recipe.replacing(Self.marker(index, form), with: "\0\(original.key) \(form)\0")
                }
            }
            return (place, place.isEncoded ? text.base64Encoded : text, recipe)
        }
    }

    private static func marker(_ index: Int, _ form: String) -> String { "\0\(index) \(form)\0" }

    private static func template(of text: String, originals: [String]) -> String {
        originals.enumerated().reversed().filter { !$0.element.isEmpty }.reduce(text) { text, original in
            text.replacing(original.element.base64Encoded, with: marker(original.offset, "base64"))
                .replacing(original.element, with: marker(original.offset, "text"))
        }
    }

    /// Returns the stored set of certificates that is complete, or else an unused one. A certificate that a chart adds
    /// is signed by the CA of its own run, so all others have to be replaced with it.
    private static func generation(of groups: [[Place]], stored: [String: String]) -> Int {
        let counts = (0..<generationLimit).map { generation in
            groups.count { group in group.contains { stored[$0.key(generation: generation)] != nil } }
        }
        return counts.lastIndex(of: groups.count) ?? counts.firstIndex(of: 0) ?? 0
    }
}
