import CorbelAPI
public import Effects

/// The standard programs that build images and media.
///
/// Call ``check(_:)`` first, so that no long build ends for want of a program, and then ``run(_:_:input:timeout:)``.
public struct RequiredTools: Sendable {
    /// The Debian package of each program. The programs that are not listed are in coreutils.
    private static let packages = [
        "debugfs": "e2fsprogs", "grub-mkimage": "grub-common", "grub-mkrescue": "grub-common", "mcopy": "mtools",
        "mformat": "mtools", "mke2fs": "e2fsprogs", "mkfs.vfat": "dosfstools", "mksquashfs": "squashfs-tools",
        "mmd": "mtools", "mount": "mount", "qemu-img": "qemu-utils", "skopeo": "skopeo", "tar": "tar",
        "umoci": "umoci", "unshare": "util-linux", "xorriso": "xorriso",
        "gpg": "gpg", "gpg-agent": "gpg-agent", "sbsign": "sbsigntool", "unsquashfs": "squashfs-tools",
        "buildah": "buildah", "veritysetup": "cryptsetup-bin",
    ]

    let commands: any CommandRunner

    public init(commands: any CommandRunner) { self.commands = commands }

    /// Throws `notFound`, with all programs that this machine lacks and the Debian packages that have them.
    public func check(_ programs: [String]) async throws {
        let script = #"for program; do command -v "$program" > /dev/null || echo "$program"; done"#
        let missing = try await run("sh", ["-c", script, "sh"] + programs).split(separator: "\n").map(String.init)
        guard !missing.isEmpty else { return }
        let packages = Set(missing.map { Self.packages[$0] ?? "coreutils" }).sorted()
        throw EffectError(
            .notFound,
            "this machine lacks \(missing.joined(separator: ", ")). On Debian or Ubuntu, run: apt-get install "
                + packages.joined(separator: " "))
    }

    /// Runs a program, and returns its output. Throws `ioError`, with the program's last message, if it fails.
    @discardableResult
    public func run(
        _ program: String, _ arguments: [String], input: [UInt8] = [], timeout: Duration = .seconds(3600)
    ) async throws -> String {
        try await run(Command(program, arguments, input: input, timeout: timeout))
    }

    /// Runs a command, and returns its output. Throws `ioError`, with the program's last message, if it fails.
    @discardableResult
    public func run(_ command: Command) async throws -> String {
        let result = try await commands.run(command)
        guard result.isSuccess else {
            throw EffectError(.ioError, "\(command.program) failed: \(result.failureReason)")
        }
        return String(repairing: result.output)
    }
}
