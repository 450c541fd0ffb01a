import CorbelAPI
import Effects
import EffectsLinux
import HostDisk
import ImageFormat
import OCI
import PKI
import TestSupport
import Testing

@testable import ImageBuilder

/// A directory with a signed system that has no real kernel.
private struct Workshop {
    static let userData: JSONValue = ["install": ["system": ["size": 16], "grub_options": ["extra_cmdline": "fips=1"]]]

    let directory: String
    let key = Signer()
    let builder = MediaBuilder(
        files: LinuxFiles(), devices: LinuxDevices(), commands: SubprocessRunner(), random: SystemRandom()
    ) { _ in }

    var host: MediaBuilder.Host {
        MediaBuilder.Host(system: "\(directory)/system", userData: Self.userData, trustedKeys: [])
    }

    static func with(_ body: (Workshop) async throws -> Void) async throws {
        try await ScratchDirectory.with { directory in
            let workshop = Workshop(directory: directory)
            try await workshop.run("mkdir -p tree/boot; echo kernel > tree/boot/vmlinuz; mksquashfs tree system -quiet")
            try await ImageFile.seal(
                at: "\(directory)/system",
                header: ImageHeader(kind: .system, name: "tiny", version: "1.2.3", architecture: "amd64"),
                key: workshop.key, files: LinuxFiles())
            try await body(workshop)
        }
    }

    @discardableResult
    func run(_ script: String) async throws -> String {
        try await RequiredTools(commands: SubprocessRunner())
            .run(Command("sh", ["-ec", script], workingDirectory: directory))
    }

    /// Starts the GRUB script of `installer.iso` in a machine with a disk, and returns what it shows.
    func bootInstaller(with disk: String) async throws -> String {
        try await run(
            """
            # From GRUB 2.12 on, the emulator has a `linux` of its own, and a function cannot replace a command.
            for medium in installer.iso \(disk); do
                head -c 64M $medium | LC_ALL=C sed -E 's/linux( "?[(])/LINUX\\1/' | dd of=$medium bs=1M conv=notrunc
            done
            printf '(hd0) installer.iso\\n(hd1) \(disk)\\n' > devices
            cat > grub.cfg <<'END'
            function LINUX { echo "linux $1 $5 $6"; exit; }
            set root=hd0
            source /boot/grub/grub.cfg
            END
            grub-emu -d "$PWD" -m devices -r host < /dev/null
            """)
    }
}

@Suite("Disks and installers")
struct MediaTests {
    @Test("Builds for two architectures make the same pack in either order, and neither is added twice")
    func joinsPacks() {
        let images = ["amd64", "arm64"].map { name in
            BuiltImage(
                header: ImageHeader(kind: .system, name: "os", version: "1.0.0", architecture: name),
                digest: Digest(of: Array(name.utf8)))
        }
        let values = "options:\n  system:\n    uri: \(images[0].uri)\n    arm64Uri: \(images[1].uri)\n"
        for (first, second) in zip(images, images.reversed()) {
            let joined = first.pack.adding(second.uri, of: second.header)
            #expect(joined?.values == values)
            #expect(first.pack.adding("x", of: first.header) == nil)
            #expect(joined?.adding("x", of: second.header) == nil)
        }
    }

    @Test("Standard tools find the partitions, the boot files, the system and the data on a disk")
    func disk() async throws {
        try await Workshop.with { workshop in
            let path = "\(workshop.directory)/disk"
            try await workshop.builder.writeDisk(for: workshop.host, size: 2 << 30, format: .raw, to: path)
            let table = try await workshop.run("sfdisk --verify disk 2>&1; sfdisk --list -o Start,Size,Name,Type disk")
            let words = table.split(whereSeparator: \.isWhitespace).joined(separator: " ")
            #expect(words.contains("No errors detected") && !words.contains("corrupt"))
            #expect(
                words.hasSuffix(
                    "2048 272M CORBEL_BOOT EFI System 559104 16M CORBEL_A Linux filesystem 591872 16M CORBEL_B Linux "
                        + "filesystem 624640 1.7G CORBEL_DATA Linux filesystem 64 992K BIOS boot Partition table "
                        + "entries are not in disk order."))
            let boot = try await workshop.run(
                "mdir -b -i disk@@1M ::/EFI/BOOT; mtype -i disk@@1M ::/corbel/machine.env")
            #expect(boot.contains("BOOTX64.EFI") && boot.contains("\nmachine_arguments=fips=1\n"))
            #expect(try await workshop.run("grub-fstest disk cat '(loop0,gpt2)/boot/vmlinuz'") == "kernel\n")
            let label = try await workshop.run("dd if=disk bs=4096 skip=73983 count=1 status=none")
            let digest = try await workshop.run("sha256sum system").prefix(64)
            #expect(label.contains(#""state":"Complete""#) && label.contains("1.2.3") && label.contains(digest))

            let verifier = try workshop.key.verifier
            let data = try await workshop.run(
                """
                data='disk?offset=319815680'
                e2fsck -fn "$data" > /dev/null
                debugfs -R 'cat user-data.json' "$data"
                debugfs -R 'cat trusted-keys/\(verifier.keyID.prefix(16)).pem' "$data"
                """)
            #expect(try data == Workshop.userData.encodedText + verifier.pem.text)
            let again = await effectError {
                try await workshop.builder.writeDisk(for: workshop.host, size: 2 << 30, format: .raw, to: path)
            }
            #expect(again?.code == .alreadyExists)
        }
    }

    @Test("No installer is made whose selector matches only disks that are too small")
    func selectorTooSmall() async throws {
        try await Workshop.with { workshop in
            var userData = Workshop.userData
            userData["install"] = ["diskSelector": ["size": "<= 16GB"]]
            let host = MediaBuilder.Host(system: "\(workshop.directory)/system", userData: userData, trustedKeys: [])
            let error = await #expect(throws: StatusError.self) {
                try await workshop.builder.writeInstaller(for: host, bundle: nil, to: "\(workshop.directory)/a.iso")
            }
            #expect(error?.message.hasPrefix("install.diskSelector.size allows at most 16 GB") == true)
        }
    }

    @Test("An installer is hybrid, carries its content, and starts the machine's disk only if that is complete")
    func installer() async throws {
        try await Workshop.with { workshop in
            let directory = workshop.directory
            try await workshop.builder.writeInstaller(for: workshop.host, bundle: nil, to: "\(directory)/installer.iso")
            let report = try await workshop.run(
                "xorriso -indev installer.iso -report_el_torito plain -report_system_area plain")
            for part in ["BIOS", "UEFI", "grub2-mbr", "EFI boot partition"] { #expect(report.contains(part)) }
            try await workshop.run(
                """
                xorriso -osirrox on -indev installer.iso -extract /corbel medium
                chmod -R u+w medium
                cmp system medium/system.img
                cpio --extract --to-stdout start-installer < medium/start.cpio | cmp - medium/start-installer
                """)
            let content = try await DiskContent(medium: "\(directory)/medium", files: LinuxFiles())
            #expect(content.userData == Workshop.userData && content.trustedKeys.count == 1)

            try await workshop.builder.writeDisk(
                for: workshop.host, size: 2 << 30, format: .raw, to: "\(directory)/disk")
            let installed = try await workshop.bootInstaller(with: "disk")
            #expect(installed.contains("linux (hd1,gpt2)/boot/vmlinuz") && installed.contains("corbel.slot=A fips=1"))
            try await workshop.run("dd if=/dev/zero of=disk count=1 conv=notrunc")
            #expect(try await workshop.bootInstaller(with: "disk").contains("linux (system)/boot/vmlinuz"))
        }
    }

    @Test("A disk for Secure Boot needs a signed system, and has a signed GRUB, a hash tree and its data in slot B")
    func secureBoot() async throws {
        try await Workshop.with { workshop in
            let directory = workshop.directory
            try await workshop.run(
                """
                openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=test -keyout db.key -out db.crt
                export GNUPGHOME=$(mktemp -d)
                gpg --batch --passphrase '' --quick-generate-key test rsa2048 sign never
                gpg --armor --export-secret-keys > system.asc; gpg --export > public.gpg
                gpgconf --kill all; rm -rf "$GNUPGHOME"
                head -c 18000 /dev/urandom > tree/boot/initrd.img; echo > tree/boot/kernel.env
                """)
            let userData: JSONValue = ["install": ["system": ["size": 16], "encrypted_partitions": ["CORBEL_DATA"]]]
            let host = MediaBuilder.Host(
                system: "\(directory)/system", userData: userData, trustedKeys: [], secureBootKeys: directory)
            let unsigned = await effectError {
                try await workshop.builder.writeDisk(for: host, size: 2 << 30, format: .raw, to: "\(directory)/disk")
            }
            #expect(unsigned?.message.contains("is not signed with") == true)

            let writer = ImageWriter(
                header: ImageHeader(kind: .system, name: "tiny", version: "1.2.3", architecture: "amd64"),
                path: host.system, key: nil, files: LinuxFiles(), commands: SubprocessRunner()
            ) { _ in }
            let keys = SecureBootKeys(directory: directory, files: writer.files, tools: writer.tools)
            let tree = RootTree(directory: "\(directory)/tree", files: writer.files, tools: writer.tools)
            try await keys.checkForSystems()
            try await keys.signBootFiles(in: tree)
            _ = try await writer.write(tree, secureBoot: keys)
            try await workshop.builder.writeDisk(for: host, size: 2 << 30, format: .raw, to: "\(directory)/disk")
            let label = try await workshop.run(
                """
                mcopy -i disk@@1M ::/EFI/BOOT/BOOTX64.EFI grub; sbverify --cert db.crt grub >&2
                dd if=system bs=4096 skip=5 count=1 | tr -d '\\000' > signature; read -r hash < signature
                echo "corbel-system 5 $hash" | gpgv --keyring ./public.gpg signature -
                veritysetup verify --no-superblock --salt=- --data-blocks=5 --hash-offset=24576 system system "$hash"
                blkid --probe --offset 289MiB -s LABEL -o value disk
                """)
            #expect(label == "corbel-seed\n")
        }
    }

    @Test("The user data of a site is JSON on a volume with the label cidata")
    func userData() async throws {
        try await Workshop.with { workshop in
            try await workshop.builder.writeUserData(["corbel": ["name": "till-1"]], to: "\(workshop.directory)/site")
            let text = try await workshop.run(
                "blkid -p -o value -s LABEL site; grub-fstest site cat '(loop0)/user-data'")
            #expect(text.hasPrefix("cidata\n#cloud-config\n{") && text.contains("till-1"))
        }
    }
}
