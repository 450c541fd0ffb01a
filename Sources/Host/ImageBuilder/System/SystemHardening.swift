import Effects

/// The part of a system's hardening that changes the distribution's own files (`docs/reference/hardening.md`).
struct SystemHardening {
    private static let sshdConfiguration = "/etc/ssh/sshd_config"
    /// What only root may read, if the system has it.
    private static let privatePaths = [
        sshdConfiguration, "/etc/crontab", "/etc/cron.d", "/etc/cron.hourly", "/etc/cron.daily", "/etc/cron.weekly",
        "/etc/cron.monthly", "/etc/sudoers.d",
    ]

    let tree: RootTree

    func apply() async throws {
        let include = "Include \(Self.sshdConfiguration).d/*.conf"
        let text = try await tree.text(of: Self.sshdConfiguration)
        if !text.isEmpty, !text.split(separator: "\n").contains(include[...]) {
            try await tree.write("\(include)\n\(text)", to: Self.sshdConfiguration)
        }
        for path in Self.privatePaths where try await tree.has(path) {
            try await tree.tools.run("chmod", ["go=", tree.resolve(path)])
        }
    }

    /// - Throws: `invalid` if the kernel is known to have no FIPS mode, and so would ignore `fips=1`.
    func restrictToFIPS(kernel: Kernel?) async throws {
        if let release = kernel?.release {
            let options = try await tree.text(of: "/boot/config-\(release)")
            guard options.isEmpty || options.contains("CONFIG_CRYPTO_FIPS=y") else {
                throw EffectError(.invalid, "--fips: Linux \(release) lacks CONFIG_CRYPTO_FIPS; install a FIPS kernel")
            }
        }
        let path = "\(Self.sshdConfiguration).d/10-fips.conf"
        try await tree.write(SystemFile(path, PackageResources.fips_sshd_conf, mode: 0o600))
    }
}
