import CorbelAPI
import Effects
import EffectsLinux
import ImageFormat
import OCI
import TestSupport

/// Two images that `mksquashfs` has made. In the second, a program has another name, and a change in every block.
public struct ImageUpdate: Sendable {
    public let old: [UInt8]
    public let new: [UInt8]

    public init() async throws {
        var state: UInt64 = 1
        let program = (0..<1 << 19).map { _ -> UInt8 in
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return UInt8(state >> 59)
        }
        var changed = [7] + program
        for offset in stride(from: 100, to: changed.count, by: 10_000) { changed[offset] ^= 1 }
        old = try await Self.image(["bin/till-1": program, "etc/version": [1]])
        new = try await Self.image(["etc/version": [2], "usr/till-2": changed])
    }

    private static func image(_ content: [String: [UInt8]]) async throws -> [UInt8] {
        try await ScratchDirectory.with { directory in
            let (files, tree, path) = (LinuxFiles(), directory + "/tree", directory + "/image")
            for (name, bytes) in content {
                try await files.makeDirectory("\(tree)/\(name.prefix(3))", mode: 0o755)
                try await files.writeDurably("\(tree)/\(name)", bytes, mode: 0o644)
            }
            _ = try await SubprocessRunner().run(Command("mksquashfs", [tree, path] + ImageFile.squashFSOptions))
            let header = ImageHeader(kind: .system, name: "shop", version: "1.0.0")
            try await ImageFile.seal(at: path, header: header, key: nil, files: files)
            return try await files.read(path, limit: 8 << 20)
        }
    }
}
