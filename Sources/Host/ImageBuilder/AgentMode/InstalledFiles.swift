import Effects

/// The files of a machine that an installation has created or replaced. Each is recorded before it changes, so an
/// installation and a removal can both be interrupted and repeated.
struct InstalledFiles {
    let tree: RootTree
    /// Has the file `list`, and the former content of the files below `originals`. In the list, a directory that did
    /// not exist ends with a slash.
    let directory: String

    private var list: String { "\(directory)/list" }

    func paths() async throws -> [String] { try await tree.text(of: list).split(separator: "\n").map(String.init) }

    func write(_ file: SystemFile) async throws {
        try await record(file.path)
        try await tree.write(file)
    }

    func link(_ path: String, to target: String) async throws {
        try await record(path)
        try await tree.link(path, to: target)
    }

    /// Call it before a path changes.
    func record(_ path: String) async throws {
        let known = try await paths()
        guard !known.contains(path) else { return }
        try await tree.makeDirectory(directory)
        try await copy(path, to: original(of: path))
        var (added, parent) = ([path], RootTree.parent(of: path))
        while !parent.isEmpty, try await !tree.has(parent) {
            added.append(parent + "/")
            parent = RootTree.parent(of: parent)
        }
        let text = (known + added).joined(separator: "\n") + "\n"
        try await tree.files.writeDurably(tree.resolve(list), Array(text.utf8), mode: 0o644)
    }

    /// Returns each path to what it was, and forgets it.
    func restore() async throws {
        let known = try await paths()
        for path in known where !path.hasSuffix("/") {
            try await tree.remove(path)
            try await copy(original(of: path), to: path)
        }
        // A directory stays if someone else has put a file into it.
        for path in known.filter({ $0.hasSuffix("/") }).sorted(by: >).map({ String($0.dropLast()) }) {
            if try await tree.names(in: path).isEmpty { try await tree.remove(path) }
        }
        // First, since a list without its originals would remove what has just been restored.
        try await tree.remove(list)
        try await tree.remove(directory)
    }

    private func original(of path: String) -> String { "\(directory)/originals\(path)" }

    /// Copies a file or a link durably, if it exists.
    private func copy(_ path: String, to destination: String) async throws {
        let source = try tree.location(of: path)
        guard try await tree.files.exists(source) else { return }
        let target = try await tree.vacate(destination)
        try await tree.tools.run("cp", ["--archive", "--no-target-directory", source, target])
        try await tree.tools.run("sync", [])
    }
}
