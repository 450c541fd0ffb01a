/// Checks `docs/architecture.md` against `Sources`: every module has a row, and every linked file exists.
struct ArchitecturePageRule: PackageRule {
    let name = "architecture-page"

    private static let path = "docs/architecture.md"

    func violations(in repository: Repository) -> [Violation] {
        guard let text = repository.text(Self.path) else { return [broken("the page is missing", "Write it")] }
        let described = Set(text.matches(of: /(?m)^\| `([A-Za-z-]+)` \| [^|]/).map { String($0.1) })
        let linked = text.matches(of: /\]\(\.\.\/(Sources\/[^)]+\.swift)\)/).map { String($0.1) }
        let missing = repository.modules.subtracting(described).sorted().map {
            broken("\($0) is not described", "Add a row to the table of its layer")
        }
        let removed = described.subtracting(repository.modules).sorted().map {
            broken("\($0) is not in Sources", "Remove its row")
        }
        let moved = linked.filter { repository.source($0) == nil }.map {
            broken("\($0) does not exist", "Fix the link")
        }
        return missing + removed + moved
    }

    private func broken(_ message: String, _ instead: String) -> Violation {
        Violation(rule: name, path: Self.path, line: 0, message: message, instead: instead)
    }
}
