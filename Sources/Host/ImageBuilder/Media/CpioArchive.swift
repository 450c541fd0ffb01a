/// An archive in the format of an initrd: "newc" (the kernel's `driver-api/early-userspace/buffer-format`).
///
/// GRUB can make one while it boots, but before version 2.12 it does not end the names as kernels require.
enum CpioArchive {
    /// Returns an archive with one program in the root directory.
    static func containing(program name: String, _ content: [UInt8]) -> [UInt8] {
        entry(name, mode: 0o100755, content) + entry("TRAILER!!!", mode: 0, [])
    }

    /// Returns what has to precede a file in an initrd, so that it appears at a relative path. GRUB aligns each part.
    static func head(ofFile path: String, size: Int) -> [UInt8] {
        let parts = path.split(separator: "/")
        let directories = parts.indices.dropFirst().map { parts[..<$0].joined(separator: "/") }
        return directories.flatMap { header($0, mode: 0o40755, size: 0) } + header(path, mode: 0o100600, size: size)
    }

    private static func entry(_ name: String, mode: Int, _ content: [UInt8]) -> [UInt8] {
        header(name, mode: mode, size: content.count) + aligned(content)
    }

    private static func header(_ name: String, mode: Int, size: Int) -> [UInt8] {
        // Inode, mode, owner, group, links, time, size, four device numbers, size of the name, and checksum.
        let fields = [1, mode, 0, 0, 1, 0, size, 0, 0, 0, 0, name.utf8.count + 1, 0]
        let digits = fields.map { String($0, radix: 16) }.map { String(repeating: "0", count: 8 - $0.count) + $0 }
        return aligned(Array("070701\(digits.joined())\(name)\0".utf8))
    }

    private static func aligned(_ bytes: [UInt8]) -> [UInt8] {
        bytes + [UInt8](repeating: 0, count: (4 - bytes.count % 4) % 4)
    }
}
