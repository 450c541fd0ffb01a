/// Why Corbel does not carry out a key that cloud-init, yip or Kairos knows, and what to do instead.
///
/// A key is ignored with a warning if a host works without it, and refused if workloads would miss its effect.
public struct UnsupportedKey: Sendable {
    public let isRefused: Bool
    public let reason: String

    /// Returns the entry for a key at the top of a document.
    public static func inDocument(_ key: String) -> UnsupportedKey? { document[key] }

    static let document = table(
        ignored: [
            "install stylus corbel": "only the user data of the installer or of a site can set it",
            "k3s k3s-agent k0s k0s-worker cluster": "the Kubernetes layer of the profile installs Kubernetes",
            "p2p kubevip": "the EdgeCluster lists the hosts, and sets the address of the API server",
            "upgrade reset": "the OS layer of the profile names the OS image, and the hub resets hosts",
            "cosign cosign-key verify": "hosts verify images with their trusted keys",
            "grub_options": "pass kernel arguments to `corbel image build --kernel-arguments`",
            "growpart resize_rootfs": partitions,
            "kairos debug strict logs arch eject-cd fail_on_bundles_errors cloud-init-paths squash-no-compression "
                + "bind-pcrs bind-public-pcrs": "it configures the agent of Kairos",
            "final_message output preserve_hostname manage_etc_hosts disable_root":
                "it configures a part of cloud-init that hosts do not have",
            "locale keyboard": "use `systemd_firstboot` in a stage",
            "ssh_deletekeys ssh_genkeytypes": "each host creates its own SSH host keys, once",
            "package_update package_upgrade package_reboot_if_required": "packages are updated with the OS image",
        ],
        refused: [
            "packages apt snap yum_repos zypper bundles": packages,
            "kcrypt": "hosts use no key server; install.encrypted_partitions alone keeps the key in the TPM",
            StageName.allCases.flatMap(\.keys).filter { $0 != "network" }.joined(separator: " "):
                "a stage belongs below `stages`",
            "amt": "hosts do not activate Intel AMT; Corbel switches servers through Redfish",
            "config_url": "hosts fetch no configuration; paste the document here",
            "ssh_import_id": SSHKey.advice,
            "password": "hosts have no default user; set the password under `users`",
            "swap": "kubelet does not start on a host with swap",
            "disk_setup fs_setup": "format other disks with a command, and list them under `mounts`",
            "network": "set the network in the host's site properties",
            "power_state": "Corbel reboots hosts one at a time, when an update needs it",
        ])

    /// A bundle of Kairos can read any key of its document.
    static let bundleSetting = UnsupportedKey(
        isRefused: true, reason: "only a bundle could read it; deploy applications as packs of the profile")

    static let step = table(
        ignored: [
            "after": "steps run in the order in which they are written", "layout": partitions,
            "datasource": "the installer reads the site's user data from the disk labelled `cidata`",
        ],
        refused: [
            "packages package_pins": packages,
            "git": "hosts have no git; fetch an archive with `downloads`, or add the files to the Containerfile",
            "unpack_images": "copy the files in the Containerfile of the OS image, with `COPY --from`",
        ])

    static let user = table(
        ignored: [
            "no_log_init": "useradd decides whether to reset the login records",
            "passwordExpiry": "passwords do not expire; remove a password from the document to withdraw it",
        ],
        refused: ["ssh_import_id": SSHKey.advice])

    static let file = table(
        ignored: ["name": "only steps have names"], refused: ["source": "use `downloads` in a stage"])

    /// Returns the entry for a stage that only the programs of Kairos run.
    static func stage(_ name: String) -> UnsupportedKey? {
        guard name.hasPrefix("kairos-") || name.hasPrefix("provider-kairos.") else { return nil }
        return UnsupportedKey(
            isRefused: false, reason: "only Kairos runs this stage; use before-install, after-install or boot")
    }

    private static let packages = "the OS image is read-only; add packages to its Containerfile"
    private static let partitions =
        "the installer partitions the boot disk, and the data partition fills it; use commands for other disks"

    /// - Parameters:
    ///   - ignored: The reasons, by keys that are separated by spaces.
    ///   - refused: The same for the keys that are refused.
    private static func table(ignored: [String: String], refused: [String: String]) -> [String: UnsupportedKey] {
        var table: [String: UnsupportedKey] = [:]
        for (reasons, isRefused) in [(ignored, false), (refused, true)] {
            for (keys, reason) in reasons {
                for key in keys.split(separator: " ") {
                    table[String(key)] = UnsupportedKey(isRefused: isRefused, reason: reason)
                }
            }
        }
        return table
    }
}
