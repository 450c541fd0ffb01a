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
        /// What else the key follows from, so that the string is generated again when one of these changes.
        var inputs: [String] = []
        /// Whether the string differs only by the salts of hashes. Then ``inputs`` covers all that it is made of.
        var isDerived = false

        init(object: Int, path: ValuePath, name: String, strings: [String], isSecretData: Bool) {
            (self.object, self.path, self.name, texts) = (object, path, name, strings)
            let decoded = strings.compactMap(\.base64Decoded)
            if isSecretData, decoded.count == strings.count { (isEncoded, texts) = (true, decoded) }
        }

        /// Sorts a value before the longer ones that may contain it.
        var order: (Int, String) { (texts[0].utf8.count, name) }

        /// Whether the text is a hash of a password or a whole file, which depend on the values too.
        var isPartlyGenerated: Bool {
            !isPEM && !isDerived && (hasHash || texts[0].contains("\n") || texts[0].contains("://"))
        }

        /// Whether the text has a result of `bcrypt` or `htpasswd`.
        var hasHash: Bool { texts[0].contains("$2a$") }

        /// Returns a file as the chart has it now, but with the lines that have random parts as they were generated.
        ///
        /// - Parameter original: The cluster's first content of the file, as it was in its object.
        /// - Returns: Also the file without the random parts. `nil` unless each such line starts with a name and `:` or
        ///   `=`, and `original` has as many lines with that name.
        func updating(_ original: String) -> (string: String, outline: String)? {
            let files = (texts + [isEncoded ? original.base64Decoded ?? "" : original]).map {
                $0.split(separator: "\n", omittingEmptySubsequences: false)
            }
            let names = files.map { $0.map { line in line.prefix { $0 != ":" && $0 != "=" } } }
            guard files[0].count > 1, names[0] == names[1] else { return nil }
            var (lines, outline) = (files[0], files[0])
            for index in lines.indices where files[0][index] != files[1][index] {
                let namesakes = names.map { list in list.indices.filter { list[$0] == names[0][index] } }
                guard namesakes[2].count == namesakes[0].count, let rank = namesakes[0].firstIndex(of: index) else {
                    return nil
                }
                (lines[index], outline[index]) = (files[2][namesakes[2][rank]], names[0][index])
            }
            let text = lines.joined(separator: "\n")
            return (isEncoded ? text.base64Encoded : text, outline.joined(separator: "\n"))
        }

        /// The words that are the same in both runs.
        var commonWords: String {
            let words = texts.map { Set(SecretWords.words(of: $0)) }
            return words[0].intersection(words[1]).sorted().joined(separator: " ")
        }

        /// Whether the text is a certificate or a key in PEM, or that in base64.
        var isPEM: Bool { texts[0].hasPrefix("-----BEGIN") || texts[0].hasPrefix("LS0tLS1CRUdJT") }

        private var pem: String { texts[0].hasPrefix("-") ? texts[0] : isPEM ? texts[0].base64Decoded ?? "" : "" }

        /// The content of the first block of PEM.
        private var der: [UInt8] {
            Base64.decode(pem.split(whereSeparator: \.isNewline).dropFirst().prefix { !$0.hasPrefix("-") }.joined())
                ?? []
        }

        var isCertificate: Bool { pem.contains("-----BEGIN CERTIFICATE") }

        var isPrivateKey: Bool { !isCertificate && pem.contains("PRIVATE KEY-----") }

        /// Whether this is the key of a certificate. Any other key may encrypt data, and is never replaced.
        func isKey(of certificate: Place) -> Bool {
            // An RSA key has its modulus near the start, and an ECDSA key its public point at the end. An Ed25519 key
            // is too short to have either.
            let (key, signed) = (der, certificate.der)
            guard key.count >= 96 else { return true }
            return signed.contains(key[48..<80]) || signed.contains(key.suffix(32))
        }

        var generationKeys: [String] { (0..<GeneratedValues.generationLimit).map(key) }

        func key(generation: Int) -> String {
            let text = (["\(generation) \(name)"] + inputs).joined(separator: "\0")
            return "generated-" + SHA256Digest.hexadecimal(of: Array(text.utf8)).prefix(24)
        }
    }

    /// The number of sets of certificates that a layer's Secret can have, for the revisions that are retained.
    private static let generationLimit = 32

    /// The values that are made of no others, the shortest first, each with the place that its key follows from.
    private(set) var originals: [(place: Place, key: String)] = []
    /// The other places, each with a text that has markers for the original values.
    private var composites: [(place: Place, template: String)] = []

    /// - Parameters:
    ///   - stored: The entries of the layer's Secret.
    ///   - isCurrent: Whether a stored certificate or key may stay in its place.
    init(places: [Place], stored: [String: String], isCurrent: (Place, String) -> Bool) {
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
        let certificates = originalGroups.map { $0[0] }.filter(\.isCertificate)
        let isRenewed = { (group: [Place]) in
            group[0].isPEM && (!group[0].isPrivateKey || certificates.contains(where: group[0].isKey))
        }
        let renewed = originalGroups.filter(isRenewed)
        let current = Self.generation(of: renewed, stored: stored, isCurrent)
        for (index, group) in originalGroups.enumerated() {
            let generation = isRenewed(group) ? current : 0
            let owner = group.firstIndex { stored[$0.key(generation: generation)] != nil } ?? 0
            originals.append((group[owner], group[owner].key(generation: generation)))
            composites += group.indices.filter { $0 != owner }.map { (group[$0], Self.marker(index, "text")) }
        }
    }

    /// Returns the strings that contain original values.
    ///
    /// - Parameter values: The cluster's own string for each of ``originals``, as it is in its object, and its key.
    /// - Returns: With each string its recipe, which identifies it and does not depend on the values.
    func composed(of values: [(key: String, string: String)]) -> [(place: Place, string: String, recipe: String)] {
        composites.map { place, template in
            var (text, recipe) = (template, "\(place.isEncoded) \(template)")
            for (index, (original, value)) in zip(originals, values).enumerated() {
                let plain = original.place.isEncoded ? value.string.base64Decoded ?? "" : value.string
                for (form, string) in [("text", plain), ("base64", plain.base64Encoded)] {
                    text = text.replacing(Self.marker(index, form), with: string)
                    recipe = recipe.replacing(Self.marker(index, form), with: "\0\(value.key) \(form)\0")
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

    /// Returns the stored set of certificates that is complete and current, or else an unused one. A new certificate
    /// is signed by the CA of its own run, so all others have to be replaced with it.
    private static func generation(
        of groups: [[Place]], stored: [String: String], _ isCurrent: (Place, String) -> Bool
    ) -> Int {
        let counts = (0..<generationLimit).map { generation in
            groups.count { group in group.contains { stored[$0.key(generation: generation)] != nil } }
        }
        let usable = counts.indices.last { generation in
            counts[generation] == groups.count
                && groups.joined().allSatisfy { place in
                    stored[place.key(generation: generation)].map { isCurrent(place, $0) } ?? true
                }
        }
        return usable ?? counts.firstIndex(of: 0) ?? 0
    }
}
