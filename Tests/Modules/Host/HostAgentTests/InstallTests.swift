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
    private static func disk(
        _ name: String, _ state: DiskState, isBuiltIn: Bool = true, gigabytes: Int64 = 128, sectorSize: Int = 512
    ) -> MachineDisk {
        MachineDisk(
            path: "/dev/\(name)", size: gigabytes * 1_000_000_000 + 7, state: state, isBuiltIn: isBuiltIn,
            sectorSize: sectorSize, labels: [.serial: "S-\(name)", .model: "Disk \(gigabytes) Pro"],
            links: ["/dev/disk/by-path/\(name)"])
    }

    private static let server = [
        disk("sda", .empty, gigabytes: 3840), disk("sdb", .used, gigabytes: 3840),
        disk("sdc", .empty, isBuiltIn: false),
        disk("nvme0n1", .used, gigabytes: 480), disk("nvme1n1", .empty, gigabytes: 480),
    ]

    private static let choices: [([MachineDisk], String, String)] = [
        ([disk("sda", .empty), disk("sdb", .empty, isBuiltIn: false)], "{}", "on /dev/sda"),
        ([disk("sda", .unfinished)], "{}", "on /dev/sda"),
        ([disk("sda", .used)], #"{"device": "/dev/sda"}"#, "may not delete"),
        ([disk("sda", .used)], #"{"erase": true}"#, "on /dev/sda"),
        ([disk("sda", .used), disk("sdb", .empty)], "{}", "cannot choose"),
        ([disk("sda", .used), disk("sdb", .empty)], #"{"erase": true}"#, "cannot choose"),
        ([disk("sda", .installed), disk("sdb", .empty)], #"{"device": "/dev/sdb"}"#, "already installed"),
        ([disk("sda", .empty)], #"{"device": "/dev/vda"}"#, "missing: This machine has no disk /dev/vda"),
        ([disk("sda", .empty, isBuiltIn: false)], "{}", "missing: No built-in disk"),
        ([disk("sda", .empty)], #"{"system": {"size": 65536}}"#, "at least 208 GB"),
        ([disk("sda", .empty, sectorSize: 4096)], "{}", "on /dev/sda"),
        ([disk("sda", .empty, sectorSize: 520)], "{}", "sectors of 520"),
        ([disk("sda", .empty), disk("nvme0n1", .empty)], #"{"device": "/dev/nvme0n1"}"#, "on /dev/nvme0n1"),
        (server, #"{"device": "/dev/sda", "erase": true}"#, "can swap their names"),
        (server, #"{"device": "/dev/disk/by-path/sda"}"#, "on /dev/sda"),
        (server, #"{"diskSelector": {"serial": "s-NVME1n1"}}"#, "on /dev/nvme1n1"),
        (server, #"{"diskSelector": {"serial": "S-sdc"}}"#, "on /dev/sdc"),
        (server, #"{"diskSelector": {"size": "128GB"}}"#, "missing: No disk matches"),
        (server, #"{"diskSelector": {"wwid": "*"}}"#, "missing: No disk matches"),
        (server, #"{"diskSelector": {"size": "<= 480GB"}}"#, "cannot choose among /dev/nvme0n1, /dev/nvme1n1"),
        (server, #"{"diskSelector": {"size": "> 3.84TB"}}"#, "missing"),
        (server, #"{"diskSelector": {"model": "disk*48*pro", "serial": "*1n1"}}"#, "on /dev/nvme1n1"),
        (server, #"{"diskSelector": {"type": "nvme"}, "mirror": true}"#, "There is data on /dev/nvme0n1"),
        (server, #"{"diskSelector": {"type": "nvme"}, "mirror": true, "erase": true}"#, "on /dev/nvme0n1 /dev/nvme1n1"),
        (server, #"{"diskSelector": {"serial": "S-sda"}, "mirror": true}"#, "missing: install.mirror needs two"),
        ([disk("sda", .empty), disk("sdb", .empty)], #"{"mirror": true}"#, "on /dev/sda /dev/sdb"),
        ([disk("sda", .empty), disk("sdb", .empty, sectorSize: 4096)], #"{"mirror": true}"#, "same sector size"),
        ([disk("sda", .empty), disk("sdb", .replaceable)], "{}", "on /dev/sdb"),
        (
            [disk("sda", .empty), disk("sdb", .replaceable)], #"{"diskSelector": {"serial": "S-sda"}}"#,
            "refused: The installed"
        ),
    ]

    @Test("Disks are chosen only if they cannot be the wrong ones, and may be erased", arguments: choices)
    func choice(disks: [MachineDisk], install: String, expected: String) throws {
        let options = try HostUserData(["install": JSONValue(parsing: install)]).install
        let outcome =
            switch DiskChoice(among: disks, options: options, hasUEFI: true) {
            case .install(let chosen): "on \(chosen.map(\.path).joined(separator: " "))"
            case .alreadyInstalled: "already installed"
            case .missing(let reason): "missing: \(reason)"
            case .refuse(let reason): "refused: \(reason)"
            }
        #expect(expected.hasPrefix("on ") ? outcome == expected : outcome.contains(expected))
    }

    @Test("The paths to a SAN's disk are one disk, but SATA disks with the same labels are not", arguments: [1, 2])
    func paths(count: Int) {
        let entries = ["/dev/sda", "/dev/sdb"].map { name -> JSONValue in
            ["name": .string(name), "type": "disk", "size": 9, "wwn": "0x5000", "tran": count == 1 ? "fc" : "sata"]
        }
        #expect(MachineDisk.list(["blockdevices": .array(entries)], without: nil).count == count)
    }

    private static let addresses: [([String], String?, String?)] = [
        ([], "10.0.1.2", "fd01::2"), (["10.0.0.0/24"], "10.0.0.2", nil),
        (["10.0.0.2", "fd01::/64"], "10.0.0.2", "fd01::2"),
        (["fd01::3"], "fd01::3", "10.0.1.2"), (["10.9.0.0/16"], nil, nil),
    ]

    @Test("nodeAddresses chooses the node's addresses, and otherwise the default route does", arguments: addresses)
    func nodeAddresses(chosen: [String], first: String?, second: String?) throws {
        let interfaces = try JSONValue(
            parsing: """
                [{"ifname": "a", "addr_info": [{"scope": "global", "local": "10.0.0.2"},
                                               {"scope": "link", "local": "fe80::1"}]},
                 {"ifname": "b", "addr_info": [{"scope": "global", "local": "10.0.1.2"},
                                               {"scope": "global", "local": "fd01::1", "temporary": true},
                                               {"scope": "global", "local": "fd01::3"},
                                               {"scope": "global", "local": "fd01::2"}]}]
                """)
        let site = SiteProperties(json: ["nodeAddresses": JSONValue(chosen)])
        let addresses = HostAddresses(interfaces: interfaces.arrayValue ?? [], site: site)
        let found = addresses.first(route: ["dev": "b"])?.address.ip
        #expect(found?.description == first && found.flatMap(addresses.second)?.description == second)
    }

    @Test("Without a router, a static address is final unless another port may get a route", arguments: [1, 2])
    func staticAddress(ports: Int) {
        let own: JSONValue = ["ifname": "a", "addr_info": [["scope": "global", "local": "10.0.0.2"]]]
        let interfaces: [JSONValue] = [["ifname": "lo"], own, ["ifname": "b"]]
        let site = SiteProperties(json: ["interfaces": [["name": "a", "addresses": ["10.0.0.2/24"]]]])
        let found = HostAddresses(interfaces: Array(interfaces[...ports]), site: site).first(route: nil)
        #expect(found?.isFinal == (ports == 1))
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
            "up": #"[{"ifname": "a", "addr_info": [{"scope": "global", "local": "10.0.0.2"}]}]"#,
            "default": #"[{"dev": "a"}]"#,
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
