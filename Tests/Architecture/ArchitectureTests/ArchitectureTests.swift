import Testing

/// Runs every rule on the package. Each violation is reported with its file, line and remedy.
@Suite("Architecture and style rules")
struct ArchitectureTests {
    /// The package, read and split into tokens once for all tests.
    private static let repository = Result { try Repository.load() }

    static let fileRules: [any FileRule] = [ImportRule(), LengthRule(), BannedCallRule(), SafetyRule(), NameRule()]
    static let packageRules: [any PackageRule] = [
        ManifestRule(), ArchitecturePageRule(), VocabularyRule(), PlaceRule(),
    ]

    private func report(_ violations: [Violation]) {
        for violation in violations { Issue.record("\(violation)") }
    }

    @Test("Every file follows the rule", arguments: fileRules.map(\.name))
    func filesFollowRule(rule name: String) throws {
        let repository = try Self.repository.get()
        let rules = Self.fileRules.filter { $0.name == name }
        report(repository.sources.flatMap { file in rules.flatMap { $0.violations(in: file) } })
    }

    @Test("The package follows the rule", arguments: packageRules.map(\.name))
    func packageFollowsRule(rule name: String) throws {
        let repository = try Self.repository.get()
        report(Self.packageRules.filter { $0.name == name }.flatMap { $0.violations(in: repository) })
    }

    @Test("The rules see the package's own files")
    func seesItself() throws {
        let repository = try Self.repository.get()
        #expect(repository.modules.contains("CorbelAPI"))
        #expect(repository.source("Tests/Architecture/ArchitectureTests/ArchitectureTests.swift") != nil)
        #expect(repository.text("docs/architecture.md") != nil)
    }
}
