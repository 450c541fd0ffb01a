import CorbelAPI
import Effects
import EffectsLinux
import ImageFormat
import OCI
import TestSupport
import Testing

@testable import ImageBuilder

@Suite("OS images")
struct SystemTests {
    private static let tools = RequiredTools(commands: SubprocessRunner())

    /// Calls `body` with a tree that a script has filled.
    private static func withTree(_ script: String, _ body: (RootTree) async throws -> Void) async throws {
        try await ScratchDirectory.with { scratch in
            let tree = RootTree(directory: "\(scratch)/tree", files: LinuxFiles(), tools: tools)
            try await tree.makeDirectory("/")
            try await tools.run(Command("sh", ["-ec", script], workingDirectory: tree.directory))
            try await body(tree)
        }
    }

    /// A script that creates all that a system without containerd needs.
    private static var complete: String {
        let paths = SystemRequirement.base.flatMap(\.parts).map { part in
            let isUnit = part.hasSuffix(".service") || part.hasSuffix(".socket")
            return part.hasPrefix("/") ? part : isUnit ? "/lib/systemd/system/\(part)" : "/usr/bin/\(part)"
        }
        return """
            add() { for path; do install -D /dev/null ".$path"; done; }
            kernel() {
                add /boot/vmlinuz-$1
                for fs in squash overlay; do add /lib/modules/$1/kernel/fs/${fs}fs/a; done
            }
            add \(paths.joined(separator: " ")) /usr/sbin/mkinitramfs
            kernel 6.1.0-9

            """
    }

    @Test("No link leads out of a tree")
    func links() async throws {
        try await Self.withTree("mkdir usr; ln -s /usr/etc etc; ln -s ../../.. usr/up; ln -s loop loop") { tree in
            #expect(try tree.resolve("/etc/hosts") == "\(tree.directory)/usr/etc/hosts")
            #expect(try tree.resolve("/usr/up/etc") == "\(tree.directory)/usr/etc")
            #expect(throws: EffectError.self) { try tree.resolve("/loop") }
            try await tree.link("/etc/corbel-test", to: "/usr/target")
            try await tree.write("new", to: "/etc/corbel-test")
            #expect(try await tree.text(of: "/usr/etc/corbel-test") == "new")
            #expect(try await tree.has("/usr/target") == false)

            try await tree.link("/combined", to: "/etc/\u{301}")
            #expect(try tree.resolve("/combined") == "\(tree.directory)/usr/etc/\u{301}")
            try await tree.link("/dev", to: "/")
            let refusal = await #expect(throws: EffectError.self) { try await tree.run(["true"]) }
            #expect(refusal?.message.hasPrefix("/dev of the image") == true)
        }
    }

    @Test(
        "An image is refused with all that it lacks",
        arguments: [
            (
                "rm usr/bin/ip lib/systemd/system/systemd-resolved.service",
                "lacks systemd-resolved.service, ip. Add the packages with `apt-get install iproute2 systemd-resolved` "
                    + "or `zypper install iproute2 systemd-network`"
            ),
            ("chmod 644 usr/bin/sed; ln -sf /bin/grep usr/bin/grep", "lacks sed, grep."),
            ("rm -r lib/modules/*/kernel/fs/squashfs usr/sbin", "SquashFS and OverlayFS, mkinitramfs or dracut."),
            ("add /usr/bin/containerd /usr/bin/runc", "lacks containerd.service, ctr, iptables."),
            ("add /usr/bin/kubelet", "kubelet.service, kubeadm, kubectl, etcdctl."),
        ] as [(String, String)])
    func refusal(change: String, message: String) async throws {
        try await Self.withTree(Self.complete + change) { tree in
            let error = await #expect(throws: EffectError.self) {
                _ = try await SystemContents(of: tree, needsKernel: true)
            }
            #expect(error?.message.contains(message) == true, "\(String(describing: error))")
        }
    }

    @Test("The newest kernel that can mount a slot is booted")
    func kernel() async throws {
        try await Self.withTree(Self.complete + "kernel 6.1.0-10; add /lib/modules/6.2.0/vmlinuz") { tree in
            let contents = try await SystemContents(of: tree, needsKernel: true)
            #expect(contents.boot?.kernel == Kernel(release: "6.1.0-10", path: "/boot/vmlinuz-6.1.0-10"))
            #expect(!contents.hasContainerd)
        }
    }

    @Test("The inventory lists the programs, and the modules and headers of the booted kernel")
    func inventory() async throws {
        let files = """
            install -D /dev/null usr/sbin/containerd; touch usr/sbin/text; ln -s loop usr/sbin/loop
            mkdir -p lib/modules/6 usr/src/6; touch usr/src/6/Makefile; cd lib/modules/6; ln -s /usr/src/6 build
            echo 'kernel/md/dm-crypt.ko.xz: kernel/md/dm-mod.ko' > modules.dep; echo kernel/tun.ko > modules.builtin
            """
        try await Self.withTree(files) { tree in
            let found = try await ImageInventory(of: tree, kernel: Kernel(release: "6", path: "")) { _, _ in
                "containerd github.com/containerd/containerd 1.6.20~ds1 1.6.20~ds1-1+b1"
            }
            #expect(found.programs == ["containerd"] && found.containerd == "1.6.20")
            #expect(found.kernelModules == ["dm_crypt", "tun"] && found.hasKernelHeaders == true)
        }
    }

    @Test("sshd reads the hardened settings first, and FIPS mode needs a kernel that has it")
    func hardening() async throws {
        let files = "mkdir -p etc/ssh boot; echo Port 22 > etc/ssh/sshd_config; echo CONFIG_X=y > boot/config-6"
        try await Self.withTree(files) { tree in
            for _ in 1...2 { try await SystemHardening(tree: tree).apply() }
            let text = try await tree.text(of: "/etc/ssh/sshd_config")
            #expect(text == "Include /etc/ssh/sshd_config.d/*.conf\nPort 22\n")
            await #expect(throws: EffectError.self) {
                try await SystemHardening(tree: tree).restrictToFIPS(kernel: Kernel(release: "6", path: ""))
            }
        }
    }

    @Test("GRUB reads the compressed and sealed file, and its pack names its digest")
    func file() async throws {
        try await Self.withTree("mkdir boot; yes 'a kernel' | head -n 100000 > boot/vmlinuz") { tree in
            let path = "\(tree.directory).result"
            let writer = ImageWriter(
                header: ImageHeader(kind: .system, name: "sample", version: "1.0.0+Build"), path: path, key: nil,
                files: LinuxFiles(), commands: SubprocessRunner()
            ) { _ in }
            let pack = try await writer.write(tree).pack
            let read = try await Self.tools.run("grub-fstest", [path, "cat", "(loop0)/boot/vmlinuz"])
            let kernel = try await tree.text(of: "/boot/vmlinuz")
            #expect(read.utf8.elementsEqual(kernel.utf8))
            let digest = Digest(of: try await LinuxFiles().read(path, limit: kernel.utf8.count / 2))
            #expect(pack.values == "options:\n  system:\n    uri: corbel/sample:1.0.0_Build@\(digest)\n")
            #expect(pack.name == "sample-1.0.0-build" && pack.layer == .os)
        }
    }
}
