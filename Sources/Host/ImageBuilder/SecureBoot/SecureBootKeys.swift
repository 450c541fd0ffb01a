import CorbelAPI
import Effects

/// The directory with the operator's keys for Secure Boot (`docs/decisions/trusted-boot.md`).
///
///     system.asc       a private OpenPGP key, which signs systems: GRUB verifies no other kind of signature
///     db.key, db.crt   a private key and its certificate in the firmware, which sign GRUB
struct SecureBootKeys: Sendable {
    /// Where a signed system has the public key.
    static let publicKeyPath = "/usr/lib/corbel/system-key.gpg"

    private static let blockSize = 4096
    private static let guide = "see docs/how-to/encrypt-hosts.md#use-secure-boot"
    /// Runs gpg with only the key in `$0`. Its directory is in memory, with a path short enough for a socket.
    private static let withKey = """
        GNUPGHOME=$(mktemp --directory --tmpdir=/dev/shm)
        export GNUPGHOME
        trap 'gpgconf --kill all; rm -rf "$GNUPGHOME"' EXIT
        gpg --batch --quiet --import "$0"
        gpg --batch --quiet --pinentry-mode error --digest-algo SHA256 "$@"
        """

    let directory: String
    let files: any FileStore
    let tools: RequiredTools

    /// Throws unless this machine can sign systems with these keys.
    func checkForSystems() async throws {
        try await tools.check(["gpg", "gpg-agent", "veritysetup"])
        try await require(["system.asc"])
        let keys = try await gpg(["--list-secret-keys", "--with-colons"]).split(separator: "\n")
            .filter { $0.hasPrefix("sec:") || $0.hasPrefix("ssb:") }
            .map { $0.split(separator: ":", omittingEmptySubsequences: false) }
        // The fields are the algorithm and the date of expiry.
        guard keys.count == 1, let key = keys.first, key.count > 6, key[3] == "1", key[6].isEmpty else {
            throw EffectError(
                .invalid,
                "\(directory)/system.asc must be one private RSA key that never expires, without subkeys: \(Self.guide)"
            )
        }
    }

    /// Throws `notFound` unless the directory has these files.
    func require(_ names: [String]) async throws {
        for name in names where try await !files.exists("\(directory)/\(name)") {
            throw EffectError(.notFound, "--secure-boot-keys: \(directory) has no \(name); \(Self.guide)")
        }
    }

    func exportPublicKey(to path: String) async throws { try await gpg(["--output", path, "--export"]) }

    /// Signs the files that GRUB loads.
    func signBootFiles(in tree: RootTree) async throws {
        for path in ["/boot/kernel.env", "/boot/vmlinuz", "/boot/initrd.img"] {
            try await gpg(["--output", tree.vacate("\(path).sig"), "--detach-sign", tree.resolve(path)])
        }
    }

    /// Appends what the script `signed-system` needs to a SquashFS of N blocks:
    ///
    ///     one block   the root hash in a line, an armored signature of "corbel-system N HASH\n", and zeros
    ///     the rest    the hash tree of dm-verity, without a superblock, whose parameters nothing would verify
    func appendHashTree(to image: String) async throws {
        let blocks = Int(try await files.entry(at: image)?.size ?? 0) / Self.blockSize
        let (hashTree, hashFile) = ("\(image).verity", "\(image).hash")
        let options = ["--no-superblock", "--hash=sha256", "--salt=-", "--root-hash-file", hashFile]
        try await tools.run("veritysetup", ["format"] + options + [image, hashTree])
        let hash = String(repairing: try await files.read(hashFile, limit: 128))
        let signature = try await gpg(["--armor", "--detach-sign"], input: "corbel-system \(blocks) \(hash)\n")
        let text = Array("\(hash)\n\(signature)".utf8)
        try await files.append(image, text + [UInt8](repeating: 0, count: Self.blockSize - text.count), mode: 0o644)
        try await files.append(image, try await files.read(hashTree, limit: 1 << 30), mode: 0o644)
    }

    @discardableResult
    func gpg(_ arguments: [String], input: String = "") async throws -> String {
        let words = ["-ec", Self.withKey, "\(directory)/system.asc"] + arguments
        return try await tools.run("sh", words, input: Array(input.utf8))
    }
}
