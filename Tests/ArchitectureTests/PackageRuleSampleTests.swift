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
        let repository = Repository(sources: [SourceFile(path: "Package.swift", text: text)] + sources, modules: modules)
        return ManifestRule().violations(in: repository).map(\.message)
    }

    @Test("A manifest that agrees with the table")
    func agrees() {
        let targets = #"module("CorbelAPI"), module("YAML", ["CorbelAPI", yams]), module("APIServer", [logging])"#
        #expect(Self.manifest(targets, modules: ["CorbelAPI", "YAML"]).isEmpty)
    }

    @Test(
        "A manifest that does not agree with the table",
        arguments: [
            (#"module("CorbelAPI", ["HostStateMachine"])"#, "CorbelAPI must not depend on HostStateMachine, which has a higher level"),
            (#"module("HostStateMachine", ["Effects"])"#, "HostStateMachine is pure and must not depend on Effects, which is not"),
            (#"module("HostStateMachine", ["Attic"])"#, "HostStateMachine depends on Attic, which is not in the table"),
            (
                #"module("HostStateMachine", ["Distributions"]), module("Distributions", ["Profiles"]), module("Profiles", ["HostStateMachine"])"#,
                "HostStateMachine depends on itself in a cycle"
            ),
            (#"module("Profiles", [yams])"#, "Profiles must not depend on Yams"),
            (#"module("HostStateMachine", [logging])"#, "HostStateMachine must not depend on Logging"),
            (#"module("Attic")"#, "target Attic is not in the table"),
            (
                #"program("corbel-agent", ["Profiles"]), module("Profiles", ["YAML"])"#,
                "corbel-agent links YAML, which brings all of Foundation"
            ),
            (#"module("HostStateMachine", [.target(name: "CorbelAPI")])"#, "this dependency is not a name"),
        ])
    func disagrees(targets: String, message: String) { #expect(Self.manifest(targets).contains(message)) }

    @Test("A directory without a target, and an import without a dependency")
    func strays() {
        let file = SourceFile(path: "Sources/Host/Distributions/A.swift", text: "import CorbelAPI\nimport HostStateMachine")
        let found = Self.manifest(#"module("Distributions", ["CorbelAPI"])"#, sources: [file], modules: ["Distributions", "Attic"])
        #expect(found == ["Sources/Attic is not a target", "Distributions imports HostStateMachine without depending on it"])
    }

    // MARK: - Pages

    private static func page(_ text: String) -> [String] {
        let repository = Repository(
            sources: [], texts: [Repository.TextFile(path: "docs/modules.md", text: text)], modules: ["A", "B"])
        return ModulesPageRule().violations(in: repository).map(\.message)
    }

    @Test(
        "The modules page",
        arguments: [
            ("### `A`\n\nText.\n\n### `B`\n\nText.\n", []),
            ("### `A`\n\nText.\n", ["B has no paragraph"]),
            ("### `A`\n\n### `B`\n\nText.\n", ["A has no text"]),
            ("### `A`\nText.\n### `B`\nText.\n### `A`\nText.\n", ["A has more than one paragraph"]),
            ("### `A`\nText.\n### `B`\nText.\n### `C`\nText.\n", ["C is not in Sources"]),
        ])
    func modulesPage(text: String, messages: [String]) { #expect(Self.page(text) == messages) }

    @Test("A missing page")
    func noPage() { #expect(ModulesPageRule().violations(in: Repository(sources: [])).count == 1) }

    @Test(
        "Paths of a particular machine in code",
        arguments: [
            ("Sources/Host/HostStateMachine/A.swift", "let root = \"/workspace/corbel\"", 1),
            ("Sources/Host/HostStateMachine/A.swift", "let root = \"/run/overlay/workspace/etc\"", 0),
            ("Sources/Host/HostStateMachine/A.swift", "let root = \"/tmp/corbel\"", 1),
            ("Tests/Host/HostStateMachineTests/A.swift", "let root = \"/tmp/corbel\"", 0),
        ])
    func places(path: String, code: String, count: Int) {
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
