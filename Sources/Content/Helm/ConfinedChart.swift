import CorbelAPI
public import Effects
import YAML

/// A chart without the schemas that would make Helm read a file or a URL.
///
/// Archives and schemas are written anew from what has been inspected, so Helm cannot find more in them by parsing them
/// differently.
struct ConfinedChart {
    private static let subchartLimit = 200
    private static let referenceKeys: Set = ["$ref", "$dynamicRef", "$recursiveRef"]
    /// The keywords that change the base of references. Draft 4 has no dollar sign.
    private static let baseKeys: Set = ["$id", "id"]

    /// The files, with each packaged subchart replaced by a directory.
    private(set) var archive = TarArchive()
    /// The paths of the schemas that are left out.
    private(set) var omittedSchemas: [String] = []

    /// - Parameter context: The template of ``ChartContext``.
    /// - Throws: `invalid` if an archive is damaged or too large.
    init(package: [UInt8], context: [UInt8], commands: any CommandRunner) async throws {
        var pending: [(directory: [String], bytes: [UInt8])] = [([], package)]
        var (subcharts, budget) = (0, TarArchive.Budget())
        while let next = pending.popLast() {
            let files = try await TarArchive(compressed: next.bytes, within: &budget, commands: commands).files
            guard subcharts <= Self.subchartLimit else {
                throw StatusError(.invalid, "the chart has more than \(Self.subchartLimit) subcharts")
            }
            // `TarHeader` drops a top directory that is named with a dot.
            let top = files["Chart.yaml"] == nil ? "" : "./"
            for (name, content) in files.sorted(by: { $0.key < $1.key }) {
                let own = try Self.components(of: top + name)
                guard let file = own.last else { continue }
                try TarArchive.check(path: (next.directory + own).joined(separator: "/"))
                if own.dropLast().last == "charts", file.utf8.suffix(4).elementsEqual(".tgz".utf8) {
                    pending.append((next.directory + own.dropLast() + ["\(file).d"], content))
                    subcharts += 1
                } else {
                    add(content, at: next.directory + own)
                }
            }
        }
        archive.files[ChartContext.path] = context
    }

    private mutating func add(_ content: [UInt8], at components: [String]) {
        let path = components.joined(separator: "/")
        if components.last != "values.schema.json" {
            var own = components[...]
            while own.first == "charts" { own = own.dropFirst(2) }
            let isTemplate = own.first == "templates"
            archive.files["chart/\(path)"] = isTemplate ? ChartContext.redirecting(content) : content
        } else if let schema = Self.selfContainedSchema(content) {
            archive.files["chart/\(path)"] = schema.encoded
        } else {
            omittedSchemas.append(path.replacing(".tgz.d/", with: ".tgz/"))
        }
    }

    /// Returns a path below the top directory, whose name Helm ignores. Helm also accepts backslashes as separators.
    private static func components(of path: String) throws -> [String] {
        let parts = path.utf8.split { $0 == UInt8(ascii: "/") || $0 == UInt8(ascii: "\\") }
        let components = parts.dropFirst().map { String(repairing: $0) }.filter { $0 != "." }
        guard !components.contains("..") else { throw StatusError(.invalid, "the chart has a path with ..: \(path)") }
        return components
    }

    /// Returns `nil` if the file is not JSON, or if it may refer to anything but itself and the standard's own schemas.
    private static func selfContainedSchema(_ file: [UInt8]) -> JSONValue? {
        var repeated: [String] = []
        guard let text = String(file: file), var schema = try? JSONValue(parsing: Array(text.utf8), repeated: &repeated)
        else { return nil }
        for key in baseKeys where schema[key] != nil { schema[key] = nil }
        let standard = #/https?://json-schema\.org/(?:draft-0[467]/|draft/2019-09/|draft/2020-12/)?schema#?/#
        guard strings(named: ["$schema"], in: schema).allSatisfy({ $0.wholeMatch(of: standard) != nil }) else {
            return nil
        }
        let references = strings(named: referenceKeys, in: schema)
        let addresses = references.isEmpty ? [] : references + strings(named: baseKeys, in: schema)
        return addresses.allSatisfy { $0.utf8.first == UInt8(ascii: "#") } ? schema : nil
    }

    private static func strings(named keys: Set<String>, in tree: JSONValue) -> [String] {
        var found = (tree.arrayValue ?? []).flatMap { strings(named: keys, in: $0) }
        for (key, value) in tree.objectValue ?? [:] {
            if let text = value.stringValue, keys.contains(key) { found.append(text) }
            found += strings(named: keys, in: value)
        }
        return found
    }
}

extension Helm {
    /// Returns the files that Helm gets of a packaged chart, by their paths within it. Subcharts are directories.
    ///
    /// - Throws: `invalid` if an archive is damaged or too large.
    public static func files(ofChart package: [UInt8], commands: any CommandRunner) async throws -> [String: [UInt8]] {
        let files = try await ConfinedChart(package: package, context: [], commands: commands).archive.files
        return Dictionary(files.map { (String($0.key.trimmingPrefix("chart/")), $0.value) }) { $1 }
    }
}
