import CloudConfig
import CorbelAPI
import Testing

@Suite("Options of an installation")
struct InstallOptionsTests {
    private func load(_ json: JSONValue) throws -> InstallOptions { try HostUserData(["install": json]).install }

    @Test("Each supported key has its effect")
    func effects() throws {
        let options = try load([
            "device": "/dev/nvme0n1", "erase": true, "minimumHardware": "refuse", "system": ["size": 4096],
            "grub_options": ["extra_cmdline": " fips=1\n selinux=0"], "reboot": false, "poweroff": true,
        ])
        #expect(options.devices == ["/dev/nvme0n1"] && options.erases && options.minimumHardware == .refuse)
        #expect(options.slotSize == 4 << 30 && options.kernelArguments == "fips=1 selinux=0")
        #expect(options.ending == .poweroff && options.warnings.isEmpty)
        #expect(try load(["device": "auto", "reboot": true]) == InstallOptions())
        #expect(try load(["reboot": false]).ending == .wait)
        #expect(try load(["system.size": 4096]).slotSize == 4 << 30)
    }

    @Test("Encryption needs room for the bundle, and Secure Boot rules out unsigned arguments")
    func secureBoot() throws {
        let encrypted = try HostUserData(["install": ["encrypted_partitions": ["COS_PERSISTENT"]]])
        try encrypted.install.check(hasSecureBoot: true)
        try encrypted.checkRoom(forBundle: 7 << 30)
        try encrypted.install.check(hasSecureBoot: false)
        #expect(throws: StatusError.self) { try encrypted.checkRoom(forBundle: 8 << 30) }
        let arguments = try load(["grub_options": ["extra_cmdline": "quiet"]])
        #expect(throws: StatusError.self) { try arguments.check(hasSecureBoot: true) }
    }

    @Test(
        "A key without an effect gets a warning",
        arguments: [
            (#"{"bind_mounts": ["/data"]}"#, "install.bind_mounts"),
            (#"{"partitions": {"persistent": {"size": 1}}}"#, "install.partitions"),
            (#"{"grub_options": {"saved_entry": "a"}}"#, "install.grub_options.saved_entry"),
        ])
    func warnings(text: String, field: String) throws {
        let warnings = try load(JSONValue(parsing: text)).warnings
        #expect(warnings.count == 1 && warnings.first?.hasPrefix("\(field): ") == true)
    }

    @Test(
        "An invalid key is named",
        arguments: [
            (#"{"devise": "auto"}"#, "install.devise"), (#"{"device": "/dev/disk/by-label/x"}"#, "install.device"),
            (#"{"device": "/dev/disk/by-id/x-part1"}"#, "install.device"),
            (#"{"device": "/dev/sda1"}"#, "install.device"), (#"{"device": "/dev/nvme0n1p1"}"#, "install.device"),
            (#"{"device": ["/dev/sda", "/dev/sdb"]}"#, "install.mirror"),
            (#"{"device": "/dev/sda", "diskSelector": {"type": "ssd"}}"#, "install.diskSelector"),
            (#"{"diskSelector": {}}"#, "install.diskSelector"),
            (#"{"diskSelector": {"size": 480}}"#, "diskSelector.size"),
            (#"{"extra-partitions": [{}]}"#, "install.extra-partitions"), (#"{"system": {"size": 1}}"#, "system.size"),
            (#"{"reboot": true, "poweroff": true}"#, "install.poweroff"),
            (#"{"encrypted_partitions": ["CORBEL_A"]}"#, "install.encrypted_partitions"),
            (#"{"minimumHardware": "ignore"}"#, "install.minimumHardware"),
            (#"{"grub_options": {"extra_cmdline": "corbel.slot=B"}}"#, "extra_cmdline"),
            (#"{"grub_options": {"extra_cmdline": "a='b c'"}}"#, "extra_cmdline"),
        ])
    func errors(text: String, field: String) {
        let error = #expect(throws: StatusError.self) { try load(JSONValue(parsing: text)) }
        #expect(error?.message.contains(field) == true)
    }

    @Test("A site's network and its choice of disks replace those of the installer, in either form")
    func alternatives() throws {
        let installer: JSONValue = [
            "install": ["device": "/dev/sda"], "corbel": ["site": ["interfaces": [["name": "e0"]]]],
        ]
        let site: JSONValue = [
            "install": ["diskSelector": ["type": "nvme"]], "corbel": ["site": ["network": ["ethernets": ["e1": [:]]]]],
        ]
        for (upper, lower) in [(site, installer), (installer, site)] {
            let (merged, own) = (try HostUserData(HostUserData.merging(upper, over: lower)), try HostUserData(upper))
            #expect(merged.install == own.install && merged.site == own.site)
        }
    }

    @Test("bind_mounts adds the paths that a host would not keep anyway")
    func bindMounts() throws {
        let options = try load(["bind_mounts": ["/opt/cni", "/etc/pwx", "/var/lib/osd", "/etc//ceph/", "/etc/ceph"]])
        #expect(options.persistentPaths == ["/etc/ceph", "/opt/cni"] && options.warnings.isEmpty)
    }

    @Test(
        "A path that cannot be persistent is refused",
        arguments: [
            "/", "/etc", "/etc/systemd", "/usr", "/usr/lib/a", "/var/run/a", "etc/a", "/var/../usr", "/etc/a b",
            "/etc/*", "/usr/share", "/usr/libexec", "/etc/passwd", "/etc/systemd/network/a.network",
        ])
    func invalidPaths(path: String) {
        #expect(PersistentPaths([.string(path)], field: "list").errors.map(\.field) == ["list[0]"])
    }
}
