import CloudConfig
import CorbelAPI
import Effects
import HostDisk
import Logging
import TestSupport
import Testing

@testable import HostInstaller
@testable import HostStorage

@Suite("Installing a host")
struct InstallTests {
    private static func disk(_ name: String, _ state: DiskState, isBuiltIn: Bool = true) -> MachineDisk {
        MachineDisk(path: "/dev/\(name)", size: 128_000_000_000, state: state, isBuiltIn: isBuiltIn)
    }

    private static let choices: [([MachineDisk], JSONValue, String)] = [
        ([disk("sda", .used), disk("sdb", .empty), disk("sdc", .empty, isBuiltIn: false)], [:], "on /dev/sdb"),
        ([disk("sda", .unfinished)], [:], "on /dev/sda"),
        ([disk("sda", .used)], [:], "may not delete"),
        ([disk("sda", .used)], ["device": "/dev/sda"], "may not delete"),
        ([disk("sda", .used)], ["erase": true], "on /dev/sda"),
        ([disk("sda", .used), disk("sdb", .empty)], ["erase": true], "on /dev/sdb"),
        ([disk("sda", .used), disk("sdb", .empty)], ["erase": true, "device": "/dev/sda"], "on /dev/sda"),
        ([disk("sda", .used), disk("sdb", .used)], ["erase": true], "cannot choose"),
        ([disk("sda", .empty), disk("sdb", .empty)], [:], "cannot choose"),
        ([disk("sda", .installed), disk("sdb", .empty)], ["erase": true, "device": "/dev/sdb"], "already installed"),
        ([disk("sda", .empty)], ["device": "/dev/vda"], "It has: /dev/sda"),
        ([disk("sda", .empty, isBuiltIn: false)], [:], "No built-in disk"),
        ([disk("sda", .empty)], ["system": ["size": 65_536]], "at least 208 GB"),
        ([MachineDisk(path: "/dev/sda", size: 1 << 40, state: .empty, sectorSize: 4096)], [:], "sectors of 4096"),
    ]

    @Test("A disk with data is chosen only if it may be erased and cannot be the wrong one", arguments: choices)
    func choice(disks: [MachineDisk], install: JSONValue, expected: String) throws {
        let outcome =
            switch DiskChoice(among: disks, options: try HostUserData(["install": install]).install) {
            case .install(let disk): "on \(disk.path)"
            case .alreadyInstalled: "already installed"
            case .refuse(let reason): "refused: \(reason)"
            }
        #expect(expected.hasPrefix("on ") ? outcome == expected : outcome.contains(expected))
    }

    @Test("Neither the installer's medium nor the site's is among the disks")
    func listing() throws {
        let listing = try JSONValue(
            parsing: """
                {"blockdevices": [
                  {"name": "/dev/sda", "type": "disk", "size": 9, "mountpoint": "/run/medium"},
                  {"name": "/dev/sdb", "type": "disk", "size": 9, "children": [{"name": "/dev/sdb1"}]},
                  {"name": "/dev/sdc", "type": "disk", "size": 9, "tran": "usb", "rota": true, "log-sec": 4096},
                  {"name": "/dev/sr0", "type": "rom", "size": 9},
                  {"name": "/dev/vda", "type": "disk", "size": 9, "rota": true, "mountpoint": null}]}
                """)
        let expected = [
            MachineDisk(path: "/dev/sdc", size: 9, isBuiltIn: false, isRotational: true, sectorSize: 4096),
            MachineDisk(path: "/dev/vda", size: 9),
        ]
        #expect(MachineDisk.list(listing, without: "/dev/sdb1") == expected)
    }

    private static let machines: [(Int, Int, Int64, Bool, String)] = [
        (2, 7_600_000, 100, false, ""), (1, 8_000_000, 100, false, "one processor core"),
        (2, 3_900_000, 100, false, "4 GB of memory"), (2, 8_000_000, 64, false, "has 64 GB"),
        (2, 8_000_000, 500, true, "hard disk"),
    ]

    @Test("The minimum is 2 cores, 8 GB of memory and an SSD of 100 GB", arguments: machines)
    func hardware(cores: Int, kibibytes: Int, gigabytes: Int64, isRotational: Bool, expected: String) {
        let shortfalls = MinimumHardware.shortfalls(
            processors: String(repeating: "processor\t: 0\nmodel name\t: a processor\n", count: cores),
            memory: "MemTotal:  \(kibibytes) kB\nMemFree:  1 kB\n",
            disk: MachineDisk(path: "/dev/sda", size: gigabytes * 1_000_000_000, isRotational: isRotational))
        #expect(expected.isEmpty ? shortfalls.isEmpty : shortfalls.count == 1 && shortfalls[0].contains(expected))
    }

    private static let names: [(JSONValue, [String], String, String)] = [
        (["name": "till-1"], ["a1"], "5CG12\n", "till-1"),
        (["prefix": "shop"], ["", "4C4C-44_x\n"], "5CG12\n", "shop-4c4c-44x"),
        ([:], ["0000-0000\n"], "5CG12\n", "host-5cg12"), ([:], [], "Default string 1\n", "host-00005e005301"),
        ([:], [], "123456789\n", "host-00005e005301"),
    ]

    @Test("A host is named as configured, or after an ID, its serial number or its MAC address", arguments: names)
    func name(corbel: JSONValue, ids: [String], serialNumber: String, expected: String) throws {
        let registration = try HostUserData(["corbel": corbel]).registration
        #expect(NewHost.name(registration, ids: ids, serialNumber: serialNumber, mac: "00:00:5e:00:53:01") == expected)
    }

    @Test(
        "A new host merges its site's user data, configures its agent once, and keeps the token in one file",
        arguments: [true, false])
    func firstBoot(installerKnowsHub: Bool) async throws {
        let ca = "-----BEGIN CERTIFICATE-----\nMIIAAQA=\n-----END CERTIFICATE-----\n"
        let hub: JSONValue = ["corbel": ["hub": ["url": "https://hub:7443", "ca": .string(ca)]]]
        let installer: JSONValue = installerKnowsHub ? hub : [:]
        var site: JSONValue = installerKnowsHub ? [:] : hub
        site["corbel", "hub", "token"] = "secret"
        let files = MemoryFiles([
            "/data/installer-user-data.json": installer.encodedText, "/data/user-data.json": installer.encodedText,
            "/run/corbel-cidata/user-data": "#cloud-config\n" + site.encodedText,
        ])
        let interfaces = """
            [{"ifname": "a", "address": "02:01",
              "addr_info": [{"family": "inet", "scope": "global", "local": "10.0.0.2"}]},
             {"ifname": "b", "address": "02:02",
              "addr_info": [{"family": "inet", "scope": "global", "local": "10.0.1.2"}]}]
            """
        let outputs = ["LABEL=cidata": "/dev/sr1\n", "up": interfaces, "default": #"[{"dev": "b"}]"#]
        let commands = RecordedCommands {
            CommandResult(.exited(0), output: Array((outputs[$0.arguments.last ?? ""] ?? "").utf8))
        }
        let boot = FirstBoot(
            directory: "/data", files: files, commands: commands, time: ManualClock(), logger: Logger(label: "test"))
        try await boot.readSiteUserData()
        try await boot.configure()
        let configuration = try AgentConfiguration(json: JSONValue(parsing: files.texts["/data/agent.json"] ?? ""))
        #expect(configuration.name == "host-0202" && configuration.address == "10.0.1.2")
        #expect(files.texts[configuration.caFile] == ca && configuration.tokenFile == "/data/token")
        #expect(files.texts.filter { $0.key.hasPrefix("/data") && $0.value.contains("secret") }.count == 1)

        let count = commands.lines.count
        try await boot.readSiteUserData()
        try await boot.configure()
        #expect(commands.lines.count == count)

        // A power cut has come right after agent.json was written.
        for name in ["user-data.json", "installer-user-data.json"] {
            let document: JSONValue = ["corbel": ["hub": ["token": "secret"]]]
            try await files.writeDurably("/data/\(name)", document.encoded, mode: 0o600)
        }
        try await boot.configure()
        #expect(files.texts.filter { $0.key.hasPrefix("/data") && $0.value.contains("secret") }.count == 1)
    }

    @Test(
        "A platform's user data is adopted, in a cloud with one reboot", arguments: [GuestPlatform.vmware, .aws, .gcp])
    func platform(_ platform: GuestPlatform) async throws {
        let files = MemoryFiles([
            "/data/user-data.json": "{}", "/data/installer-user-data.json": "{}",
            "/sys/class/dmi/id/sys_vendor": platform.rawValue + "\n",
        ])
        let userData = Array("#cloud-config\n{\"corbel\": {\"name\": \"given\"}}".utf8)
        let outputs = [
            "up": #"[{"addr_info": [{"family": "inet", "scope": "global", "local": "10.0.0.2"}]}]"#,
            "info-get guestinfo.userdata": Base64.encode(userData) + "\n",
        ]
        let commands = RecordedCommands {
            CommandResult(.exited(0), output: Array((outputs[$0.arguments.last ?? ""] ?? "").utf8))
        }
        let http = ScriptedHTTPClient { request in
            if request.method == "PUT" { return HTTPResponse(status: 200, body: Array("token".utf8)) }
            let isAllowed = request.headers.first?.value == (platform == .aws ? "token" : "Google")
            return HTTPResponse(status: isAllowed ? 200 : 401, body: userData)
        }
        let boot = FirstBoot(
            directory: "/data", files: files, commands: commands, time: ManualClock(), logger: Logger(label: "test"))
        for expected in [platform.isCloud, false] {
            try await boot.readSiteUserData()
            let reboots = try await boot.readCloudUserData { http }
            #expect(reboots == expected && files.texts["/data/user-data.json"]?.contains("given") == true)
        }
    }
}
