/// A rule that checks each Swift file on its own.
protocol FileRule: Sendable {
    var name: String { get }

    func violations(in file: SourceFile) -> [Violation]
}

/// A rule that checks the package as a whole.
protocol PackageRule: Sendable {
    var name: String { get }

    func violations(in repository: Repository) -> [Violation]
}
