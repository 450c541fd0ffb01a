import CorbelAPI

/// Tells a chart about its cluster what `helm template` has no option for (docs/decisions/helm.md).
///
/// A template that Helm renders before all others corrects `.Capabilities.APIVersions` and `.Release.Revision`. Helm's
/// `lookup` needs an API server, so each call of it becomes one of a template that has the answers. That template has
/// no way to report a query but to fail, so Helm runs once more for each query that it has not been told about.
enum ChartContext {
    /// Helm starts with the template that has the most directories.
    static let path = "chart/templates/" + String(repeating: "z/", count: 100) + "corbel.yaml"
    private static let marker = "corbel-lookup:"
    /// The functions whose calls go to a template, each with the pipeline that takes the list of the arguments.
    private static let redirections = [
        "lookup": #"include "corbel.lookup" | fromJson"#, "bcrypt": #"include "corbel.bcrypt""#,
        "htpasswd": #"include "corbel.htpasswd""#,
    ]

    /// Returns the template at ``path``.
    ///
    /// - Parameter reportsQueries: Whether a query without an answer fails. Otherwise it finds nothing.
    static func template(for release: Helm.Release, reportsQueries: Bool) -> String {
        let answers = Base64.encode(JSONValue.object(release.lookups).encoded)
        let unknown = reportsQueries ? #"{{ fail (printf "\#(marker)%s." (b64enc $query)) }}"# : "{}"
        // Helm appends the given versions to its own. Only a slice of that list keeps the method `Has`.
        let count = release.apiVersions.count
        let versions = count == 0 ? ".APIVersions" : "slice .APIVersions (sub (len .APIVersions) \(count) | int)"
        let (bcrypt, htpasswd) =
            release.omitsSalts
            ? ("sha256sum (first .)", #"print (first .) ":" (sha256sum (last .))"#)
            : ("bcrypt (first .)", "htpasswd (first .) (last .)")
        return """
            {{- define "corbel.bcrypt" }}{{ \(bcrypt) }}{{ end -}}
            {{- define "corbel.htpasswd" }}{{ \(htpasswd) }}{{ end -}}
            {{- define "corbel.lookup" -}}
            {{- $answers := b64dec "\(answers)" | fromJson -}}
            {{- $query := join "|" . -}}
            {{- if hasKey $answers $query }}{{ get $answers $query | toJson }}{{ else }}\(unknown){{ end -}}
            {{- end -}}
            {{- define "corbel.capabilities" -}}
            {{- $_ := set (first .) "Capabilities" (last .) -}}
            {{- range (first .).Subcharts }}{{ include "corbel.capabilities" (list . (last $)) }}{{ end -}}
            {{- end -}}
            {{- $_ := set .Release "Revision" \(release.revision) -}}
            {{- with .Capabilities -}}
            {{- $version := .KubeVersion.Version -}}
            {{- $kube := dict "Version" $version "GitVersion" $version "Major" .KubeVersion.Major -}}
            {{- $_ := set $kube "Minor" .KubeVersion.Minor -}}
            {{- $own := dict "APIVersions" (\(versions)) "KubeVersion" $kube "HelmVersion" .HelmVersion "Helm" . -}}
            {{- include "corbel.capabilities" (list $ $own) -}}
            {{- end -}}
            """
    }

    /// Returns the query that an error of Helm reports, as `APIVERSION|KIND|NAMESPACE|NAME`; `nil` for other errors.
    static func query(inFailure message: String) -> String? {
        guard let start = message.firstRange(of: marker)?.upperBound else { return nil }
        return Base64.decode(String(message[start...].prefix { $0 != "." })).map { String(repairing: $0) }
    }

    /// Returns a template with each call of one of ``redirections`` replaced by its pipeline. No line moves.
    ///
    /// `.Capabilities.KubeVersion` is redirected to Helm's own, whose copy would lack its methods.
    static func redirecting(_ template: [UInt8]) -> [UInt8] {
        var (rest, output) = (template[...], [UInt8]())
        func copy(through end: String, skipping count: Int, honouringEscapes: Bool = false) {
            var index = min(rest.startIndex + count, rest.endIndex)
            while index < rest.endIndex, !rest[index...].starts(with: end.utf8) {
                index += honouringEscapes && rest[index] == UInt8(ascii: "\\") ? 2 : 1
            }
            index = min(index + end.utf8.count, rest.endIndex)
            output += rest[..<index]
            rest = rest[index...]
        }
        func isWord(_ byte: UInt8?) -> Bool {
            byte.map { Character(UnicodeScalar($0)) }.map { $0.isLetter || $0.isNumber || "_.$".contains($0) } ?? false
        }
        let used = redirections.filter { template.contains($0.key.utf8) }
        guard !used.isEmpty || template.contains("KubeVersion".utf8) else { return template }
        func startsCall(of name: String) -> Bool {
            rest.starts(with: name.utf8) && !isWord(output.last) && !isWord(rest.dropFirst(name.utf8.count).first)
        }
        while !rest.isEmpty {
            copy(through: "{{", skipping: 0)
            // For each open parenthesis, the pipeline that has to follow the command in it.
            var calls: [String?] = [nil]
            while let byte = rest.first {
                let isEnd = rest.starts(with: "}}".utf8) || rest.starts(with: "-}}".utf8)
                if isEnd || byte == UInt8(ascii: ")") || byte == UInt8(ascii: "|"),
                    let pipeline = calls[calls.count - 1]
                {
                    output += " | \(pipeline) ".utf8
                    calls[calls.count - 1] = nil
                }
                if isEnd { break }
                if rest.starts(with: "/*".utf8) {
                    copy(through: "*/", skipping: 2)
                } else if "\"'`".utf8.contains(byte) {
                    copy(through: String(UnicodeScalar(byte)), skipping: 1, honouringEscapes: byte != UInt8(ascii: "`"))
                } else if let (name, pipeline) = used.first(where: { startsCall(of: $0.key) }) {
                    output += "list".utf8
                    rest = rest.dropFirst(name.utf8.count)
                    calls[calls.count - 1] = pipeline
                } else if rest.starts(with: ".Capabilities.KubeVersion".utf8) {
                    output += ".Capabilities.Helm".utf8
                    rest = rest.dropFirst(".Capabilities".utf8.count)
                } else {
                    if byte == UInt8(ascii: "(") { calls.append(nil) }
                    if byte == UInt8(ascii: ")"), calls.count > 1 { calls.removeLast() }
                    output.append(rest.removeFirst())
                }
            }
        }
        return output
    }
}
