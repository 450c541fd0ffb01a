import Components
import CorbelAPI
import Effects
import EffectsLinux
import HostStorage
import HubSync
import TestSupport
import Testing

@testable import HostAgent

@Suite("What an agent shows to users of the hub", .timeLimit(.minutes(2)))
struct DiagnosticsTests {
    private static func tools(_ command: Command) -> CommandResult {
        let output =
            switch command.program {
            case "lsblk":
                """
                {"blockdevices": [
                  {"name": "sda", "type": "disk", "tran": "sata", "size": 480103981056,
                   "model": "MZ7L3 ", "serial": "S6"},
                  {"name": "sdb", "type": "disk", "tran": "iscsi", "size": 1024},
                  {"name": "sr0", "type": "rom", "size": 1}]}
                """
            case "smartctl": #"{"smart_status": {"passed": false}}"#
            case "ip":
                """
                [{"ifname": "eno1", "link_type": "ether", "flags": ["UP"], "master": "bond0",
                  "address": "02:00:00:00:00:01", "permaddr": "b4:96:91:00:00:02",
                  "linkinfo": {"info_slave_kind": "bond"}},
                 {"ifname": "eno2", "link_type": "ether", "flags": ["UP"]}, {"ifname": "lo", "link_type": "loopback"},
                 {"ifname": "cni0", "link_type": "ether", "linkinfo": {"info_kind": "bridge"}}]
                """
            default: #"3b:00.0 "3D controller" "NVIDIA Corporation" "TU104GL [Tesla T4]" -ra1 "" """#
            }
        return CommandResult(.exited(command.program == "smartctl" ? 8 : 0), output: Array(output.utf8))
    }

    @Test("A failing disk and a bond's port without a link are faults, and an unused port is none")
    func readsHardware() async throws {
        let host = try TestHost(
            files: [
                "/sys/class/dmi/id/product_name": "PowerEdge R650  \n", "/var/lib/corbel/boot-loader-failure": "full\n",
            ], commands: RecordedCommands(Self.tools))
        var reporter = HardwareReporter(effects: host.effects) { faults in
            #expect(
                faults == [
                    "the disk sda (serial number S6) is failing", "the port eno1 of the bond bond0 has no link",
                    "the boot loader is not updated: full",
                ])
        }
        await reporter.reconcile()
        let hardware = try #require(reporter.current.value)
        #expect(
            hardware.searchTerms == [
                "PowerEdge R650", "MZ7L3", "S6", "b4:96:91:00:00:02", "NVIDIA Corporation TU104GL [Tesla T4]",
            ])
        #expect(hardware.ports.map { $0.name } == ["eno1", "eno2"])
    }

    @Test("A search of the journal cannot find what a mask hides")
    func masksBeforeSearching() throws {
        let lines = [
            "2026-01-01T09:00:00+0000 a: token is old", "2026-01-01T11:00:00+0000 a: token abcdef.0123456789abcdef",
        ]
        func found(_ text: String) throws -> [String] {
            let query = try JournalQuery { ["search": text, "since": "2026-01-01T10:00:00Z"][$0] }
            return JournalReader(query: query, effects: try TestHost().effects).selected(from: lines)
        }
        #expect(try found("TOKEN").count == 1)
        #expect(try found("0123456").isEmpty)
    }

    @Test("The largest entries name a file instead of the directories that it fills")
    func findsWhatFillsTheDisk() {
        let lines = ["900\t/var/log", "850\t/var/log/dump", "500\t/var/lib/a", "260\t/var/lib/a/x"]
        #expect(HostDiagnostics.largest(in: lines).keys.sorted() == ["/var/lib/a", "/var/lib/a/x", "/var/log/dump"])
    }

    @Test("Only a stopped service of the diagnosis can be started", arguments: ["poweroff.target", "corbel-agent"])
    func startsNothingElse(unit: String) async throws {
        let diagnostics = HostDiagnostics(directory: "/var/lib/corbel", effects: try TestHost().effects)
        #expect(await diagnostics.failure(toStart: unit) == "\(unit) is not one of the host's stopped services")
    }

    @Test("A support bundle has the logs of failing containers, and no name becomes a command")
    func selectsFailingPods() {
        func pod(_ name: String, _ container: JSONValue) -> Pod {
            var (pod, container) = (Pod(namespace: "shop", name: name), container)
            container["name"] = "main"
            pod.status["containerStatuses"] = [container]
            return pod
        }
        let crashed: JSONValue = ["state": ["waiting": [:]], "lastState": ["terminated": ["exitCode": 1]]]
        let pods = [pod("till", crashed), pod("a;reboot", crashed), pod("new", ["state": ["waiting": [:]]])]
        #expect(SiteState.logQueries(of: pods) == ["-n shop till -c main --tail=100"])
    }

    @Test("A real shell has the user's terminal size, and ends when a person at the site forbids shells")
    func runsAShell() async throws {
        let host = try TestHost()
        var effects = host.effects
        (effects.commands, effects.time) = (SubprocessRunner(), SystemClock())
        effects.openTerminal = { try LinuxPseudoTerminal() }
        let record = StateStore(directory: "/var/lib/corbel", files: host.files)
        let (shell, keys, output) = (
            HostShell(record: record, effects: effects, logger: host.logger), BytePipe(), BytePipe()
        )
        async let served: Void = {
            defer { output.close() }
            try await shell.serve(ByteConnection(received: keys.stream) { await output.send($0) }, of: "ada")
        }()
        let line = TerminalInput.keys(Array("echo size $(stty size)\n".utf8))
        _ = await keys.send(TerminalInput.resize(columns: 120, rows: 40).frame + line.frame)
        var shown = ""
        while !shown.contains("size 40 120"), let chunk = await output.next() { shown += String(repairing: chunk) }
        try await host.files.writeDurably(record.path(of: .shellBan), [], mode: 0o600)
        while let chunk = await output.next() { shown += String(repairing: chunk) }
        try await served
        #expect(shown.contains("size 40 120") && shown.contains("has forbidden shells"))
    }
}
