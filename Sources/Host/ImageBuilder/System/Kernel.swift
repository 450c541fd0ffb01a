/// The kernel of a system.
struct Kernel: Equatable {
    /// The release, as `uname -r` prints it.
    let release: String
    let path: String

    /// Returns the newest kernel of a tree that can mount a slot.
    static func newest(in tree: RootTree) async throws -> Kernel? {
        let releases = try await tree.names(in: "/lib/modules")
        for release in releases.sorted(by: { numbers(in: $1).lexicographicallyPrecedes(numbers(in: $0)) }) {
            guard try await mountsSlots(release, in: tree) else { continue }
            // openSUSE has the second name on ARM64.
            let paths: [String] = ["vmlinuz", "Image"].flatMap {
                ["/boot/\($0)-\(release)", "/lib/modules/\(release)/\($0)"]
            }
            for path in paths where try await tree.has(path) {
                return Kernel(release: release, path: path)
            }
        }
        return nil
    }

    private static func mountsSlots(_ release: String, in tree: RootTree) async throws -> Bool {
        let modules = "/lib/modules/\(release)"
        let builtIn = try await tree.text(of: "\(modules)/modules.builtin").split(separator: "\n")
        for place in ["kernel/fs/squashfs", "kernel/fs/overlayfs"]
        where !builtIn.contains(where: { $0.hasPrefix(place) }) {
            guard try await tree.has("\(modules)/\(place)") else { return false }
        }
        return true
    }

    private static func numbers(in release: String) -> [Int] { release.split { !$0.isNumber }.compactMap { Int($0) } }
}
