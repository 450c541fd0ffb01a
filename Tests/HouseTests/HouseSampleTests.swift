import Testing

/// Shows that the rules for the package as a whole report violations.
@Suite("Violations of the package rules are reported")
struct HouseSampleTests {
    // MARK: - The manifest

    private static func manifest(_ targets: String, sources: [SourceFile] = [], modules: Set<String> = []) -> [String] {
        let text = """
            let yams = Target.Dependency.product(name: "Yams", package: "Yams")
            let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
            func module(_ name: String, _ dependencies: [Target.Dependency] = []) -> Target { }
            let package = Package(targets: [\(targets)])
            """
        let house = House(sources: [SourceFile(path: "Package.swift", text: text)] + sources, modules: modules)
        return ManifestRule().violations(in: house).map(\.message)
    }

    @Test("A manifest that agrees with the table")
    func agrees() {
        let targets = #"module("CorbelAPI"), module("YAML", ["CorbelAPI", yams]), module("APIServer", [logging])"#
        #expect(Self.manifest(targets, modules: ["CorbelAPI", "YAML"]).isEmpty)
    }

    @Test(
        "A manifest that does not agree with the table",
        arguments: [
            (#"module("CorbelAPI", ["HostPlan"])"#, "CorbelAPI must not depend on HostPlan, which has a higher level"),
            (#"module("HostPlan", ["Effects"])"#, "HostPlan is pure and must not depend on Effects, which is not"),
            (#"module("HostPlan", ["Attic"])"#, "HostPlan depends on Attic, which is not in the table"),
            (
                #"module("HostPlan", ["Distros"]), module("Distros", ["Profiles"]), module("Profiles", ["HostPlan"])"#,
                "HostPlan depends on itself in a cycle"
            ),
            (#"module("Profiles", [yams])"#, "Profiles must not depend on Yams"),
            (#"module("HostPlan", [logging])"#, "HostPlan must not depend on Logging"),
            (#"module("Attic")"#, "target Attic is not in the table"),
            (
                #"program("corbel-agent", ["Profiles"]), module("Profiles", ["YAML"])"#,
                "corbel-agent links YAML, which brings all of Foundation"
            ),
            (#"module("HostPlan", [.target(name: "CorbelAPI")])"#, "this dependency is not a name"),
        ])
    func disagrees(targets: String, message: String) { #expect(Self.manifest(targets).contains(message)) }

    @Test("A directory without a target, and an import without a dependency")
    func strays() {
        let file = SourceFile(path: "Sources/Host/Distros/A.swift", text: "import CorbelAPI\nimport HostPlan")
        let found = Self.manifest(#"module("Distros", ["CorbelAPI"])"#, sources: [file], modules: ["Distros", "Attic"])
        #expect(found == ["Sources/Attic is not a target", "Distros imports HostPlan without depending on it"])
    }

    // MARK: - Pages

    private static func page(_ text: String) -> [String] {
        let house = House(
            sources: [], texts: [House.TextFile(path: "docs/modules.md", text: text)], modules: ["A", "B"])
        return ModulesPageRule().violations(in: house).map(\.message)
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
    func noPage() { #expect(ModulesPageRule().violations(in: House(sources: [])).count == 1) }

    @Test(
        "Paths of a particular machine in code",
        arguments: [
            ("Sources/Host/HostPlan/A.swift", "let root = \"/workspace/corbel\"", 1),
            ("Sources/Host/HostPlan/A.swift", "let root = \"/run/overlay/workspace/etc\"", 0),
            ("Sources/Host/HostPlan/A.swift", "let root = \"/tmp/corbel\"", 1),
            ("Tests/Host/HostPlanTests/A.swift", "let root = \"/tmp/corbel\"", 0),
        ])
    func places(path: String, code: String, count: Int) {
        let house = House(sources: [SourceFile(path: path, text: code)])
        #expect(PlaceRule().violations(in: house).count == count)
    }

    @Test(
        "Paths of a particular machine in pages and other texts",
        arguments: [
            ("docs/a.md", "Run `corbel serve --data-dir /tmp/centre`.", 0), ("docs/a.md", "See /workspace/notes.", 1),
            ("Makefile", "build:\n\tcp a /tmp/b\n", 1),
        ])
    func pagePlaces(path: String, text: String, count: Int) {
        let house = House(sources: [], texts: [House.TextFile(path: path, text: text)])
        #expect(PlaceRule().violations(in: house).count == count)
    }
}
