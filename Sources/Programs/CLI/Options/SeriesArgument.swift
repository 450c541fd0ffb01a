import ArgumentParser

/// A version of Kubernetes, with or without its patch number: `1.33` or `1.33.6`.
struct SeriesArgument: Sendable {
    let minor: Int
    let patch: Int?

    init(_ text: String) throws {
        guard let match = text.wholeMatch(of: #/v?1\.([0-9]{1,2})(?:\.([0-9]{1,3}))?/#), let minor = Int(match.output.1)
        else { throw ValidationError("must be a version of Kubernetes, such as 1.33 or 1.33.6") }
        self.minor = minor
        patch = match.output.2.flatMap { Int($0) }
    }
}
