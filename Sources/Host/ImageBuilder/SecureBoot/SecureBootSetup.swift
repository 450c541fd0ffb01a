/// What a system has for Secure Boot, besides its signatures.
enum SecureBootSetup {
    private static let initrdScripts = [
        script("start-installer", PackageResources.initrd_sh + PackageResources.start_installer),
        script("signed-system", PackageResources.signed_system),
    ]
    private static let initrdPrograms = ["dd", "gpgv", "od", "tr", "veritysetup"]

    /// What the initrd needs: programs by their names, and other files by their paths.
    static var initrdFiles: [String] { initrdPrograms + initrdScripts.map(\.path) + [SecureBootKeys.publicKeyPath] }

    /// Adds the scripts and the public key. Throws `invalid`, with the whole list, if the tree lacks packages.
    static func apply(to tree: RootTree, keys: SecureBootKeys) async throws {
        let unmet = try await SystemRequirement.unmet(among: SystemRequirement.secureBoot, in: tree)
        guard unmet.isEmpty else { throw SystemRequirement.refusal(for: unmet) }
        for file in initrdScripts { try await tree.write(file) }
        try await keys.exportPublicKey(to: tree.vacate(SecureBootKeys.publicKeyPath))
    }

    private static func script(_ name: String, _ content: [UInt8]) -> SystemFile {
        SystemFile("/usr/lib/corbel/\(name)", content, mode: 0o755)
    }
}
