import Testing

/// Shows that the rules for the package as a whole report violations.
@Suite("Violations of the package rules are reported")
struct PackageRuleSampleTests {
    // MARK: - The manifest

    private static func manifest(_ targets: String, sources: [SourceFile] = [], modules: Set<String> = []) -> [String] {
        let text = """
            let yams = Target.Dependency.product(name: "Yams", package: "Yams")
            let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
            func module(_ name: String, _ dependencies: [Target.Dependency] = []) -> Target { }
            let package = Package(targets: [\(targets)])
            """
        let repository = Repository(
            sources: [SourceFile(path: "Package.swift", text: text)] + sources, modules: modules)
        return ManifestRule().violations(in: repository).map(\.message)
    }

    @Test("A manifest that agrees with the table")
    func acceptsMatchingManifest() {
        let targets =
            #"module("Core/CorbelAPI"), module("Core/YAML", ["CorbelAPI", yams]), module("Core/PKI", [logging])"#
        #expect(Self.manifest(targets, modules: ["CorbelAPI", "YAML"]).isEmpty)
    }

    @Test(
        "A manifest that does not agree with the table",
        arguments: [
            (
                #"module("Core/CorbelAPI", ["Revisions"]), module("Cluster/Revisions")"#,
                "CorbelAPI must not depend on Revisions, which is in a higher layer"
            ),
            (#"module("Attic/Revisions")"#, "Revisions is in no layer"),
            (
                #"module("Host/HostStateMachine", ["Effects"])"#,
                "HostStateMachine is pure and must not depend on Effects, which is not"
            ),
            (
                #"module("Host/HostStateMachine", ["Attic"])"#,
                "HostStateMachine depends on Attic, which is not in the table"
            ),
            (
                #"module("Core/HTML", ["YAML"]), module("Core/YAML", ["Digests"]), module("Core/Digests", ["HTML"])"#,
                "HTML depends on itself in a cycle"
            ),
            (#"module("Cluster/Profiles", [yams])"#, "Profiles must not depend on Yams"),
            (#"module("Host/HostStateMachine", [logging])"#, "HostStateMachine must not depend on Logging"),
            (#"module("Core/Attic")"#, "target Attic is not in the table"),
            (
                #"program("Programs/corbel-agent", ["Profiles"]), module("Cluster/Profiles", ["YAML"])"#,
                "corbel-agent links YAML, which brings all of Foundation"
            ),
            (#"module("Host/HostStateMachine", [.target(name: "CorbelAPI")])"#, "this dependency is not a name"),
        ])
    func reportsMismatchedManifest(targets: String, message: String) {
        #expect(Self.manifest(targets).contains(message))
    }

    @Test("A directory without a target, and an import without a dependency")
    func reportsUndeclaredTargetAndDependency() {
        let file = SourceFile(
            path: "Sources/Host/Distributions/A.swift", text: "import CorbelAPI\nimport HostStateMachine")
        let found = Self.manifest(
            #"module("Host/Distributions", ["CorbelAPI"])"#, sources: [file], modules: ["Distributions", "Attic"])
        #expect(
            found == [
                "the folder Attic is not a target", "Distributions imports HostStateMachine without depending on it",
            ])
    }

    // MARK: - Pages

    private static func page(_ text: String) -> [String] {
        let repository = Repository(
            sources: [], texts: [Repository.TextFile(path: "docs/architecture.md", text: text)], modules: ["A", "B"])
        return ArchitecturePageRule().violations(in: repository).map(\.message)
    }

    @Test(
        "The architecture page",
        arguments: [
            ("| `A` | Text. |\n| `B` | Text. |\n", []),
            ("| `A` | Text. |\n", ["B is not described"]),
            ("| `A` | |\n| `B` | Text. |\n", ["A is not described"]),
            ("| `A` | Text. |\n| `B` | Text. |\n| `C` | Text. |\n", ["C is not in Sources"]),
            ("| `A` | Text. |\n| `B` | [B](../Sources/Core/B/B.swift) |\n", ["Sources/Core/B/B.swift does not exist"]),
        ])
    func architecturePage(text: String, messages: [String]) { #expect(Self.page(text) == messages) }

    @Test(
        "Retired words, in prose and in identifiers",
        arguments: [
            ("The centre is down.", 1), ("let clusterAtCentre = 1", 1), ("enum QuorumLaw {}", 1), ("two laws", 1),
            ("a flaw in RecentResults", 0), ("outstanding requests", 0),
        ])
    func retiredWords(text: String, count: Int) {
        let repository = Repository(sources: [SourceFile(path: "Sources/Core/A/A.swift", text: text)])
        #expect(VocabularyRule().violations(in: repository).count == count)
    }

    @Test("A missing page")
    func noPage() { #expect(ArchitecturePageRule().violations(in: Repository(sources: [])).count == 1) }

    @Test(
        "Paths of a particular machine in code",
        arguments: [
            ("Sources/Host/HostStateMachine/A.swift", "let root = \"/workspace/corbel\"", 1),
            ("Sources/Host/HostStateMachine/A.swift", "let root = \"/run/overlay/workspace/etc\"", 0),
            ("Sources/Host/HostStateMachine/A.swift", "let root = \"/tmp/corbel\"", 1),
            ("Tests/Modules/Host/HostStateMachineTests/A.swift", "let root = \"/tmp/corbel\"", 0),
        ])
    func reportsMachinePathsInCode(path: String, code: String, count: Int) {
        let repository = Repository(sources: [SourceFile(path: path, text: code)])
        #expect(PlaceRule().violations(in: repository).count == count)
    }

    @Test(
        "Paths of a particular machine in pages and other texts",
        arguments: [
            ("docs/a.md", "Run `corbel serve --data-dir /tmp/hub`.", 0), ("docs/a.md", "See /workspace/notes.", 1),
            ("Makefile", "build:\n\tcp a /tmp/b\n", 1),
        ])
    func pagePlaces(path: String, text: String, count: Int) {
        let repository = Repository(sources: [], texts: [Repository.TextFile(path: path, text: text)])
        #expect(PlaceRule().violations(in: repository).count == count)
    }
}
