import CorbelAPI
import Effects
import EffectsLinux
import HostStorage
import Synchronization
import TestSupport
import Testing

@testable import HostAgent
@testable import HubConnection

@Suite("The screen of a host that has not registered", .timeLimit(.minutes(1)))
struct RegistrationScreenTests {
    private static let digits = "3f5a91c207be44d1a8e0"

    /// Runs qrencode, but does not disturb this machine's login prompts.
    private struct Commands: CommandRunner {
        func run(_ command: Command) async throws -> CommandResult {
            command.program == "agetty" ? CommandResult(.exited(0)) : try await SubprocessRunner().run(command)
        }
    }

    /// Returns the lines on the screen, and checks that they leave room for the login prompt on 80 by 25.
    private func lines(of state: RegistrationStatus.State, name: String, hasToken: Bool) async throws -> [String] {
        let host = try TestHost(files: [RegistrationScreen.link: ""])
        var effects = host.effects
        effects.commands = Commands()
        await RegistrationScreen(effects: effects, logger: host.logger).show(
            RegistrationStatus(
                state: state, name: name, project: "shops", address: TestHost.address,
                hubURL: "https://hub.example.com:7443", code: PairingCode(ofKey: Self.digits), hasToken: hasToken,
                localUI: [
                    ScreenFact("Local UI", "https://192.0.2.11:5080"),
                    ScreenFact("SHA-256", String(repeating: "f", count: 64)),
                ]))
        let text = try #require(host.files.texts[RegistrationScreen.path]).trimmingPrefix(
            RegistrationScreen.clearScreen)
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false).map { String($0) }
        #expect(lines.count <= 25 && lines.allSatisfy { $0.count < 80 }, "\(text)")
        #expect(!text.contains("\\") && !text.contains("\u{1B}"), "agetty and terminals interpret these")
        return lines
    }

    /// Draws the block characters of the lines in white on black, and returns what a scanner reads.
    private func scan(_ lines: [String]) async throws -> String {
        var pixels: [UInt8] = []
        for line in lines {
            let cells = line + String(repeating: " ", count: 80 - line.count)
            for lit in ["█▀", "█▄"] {
                let row = cells.flatMap { [UInt8](repeating: lit.contains($0) ? 255 : 0, count: 4) }
                for _ in 0..<4 { pixels += row }
            }
        }
        return try await ScratchDirectory.with { directory in
            let image = Array("P5 320 \(lines.count * 8) 255\n".utf8) + pixels
            try await LinuxFiles().writeDurably("\(directory)/screen.pgm", image, mode: 0o600)
            let command = Command("zbarimg", ["--quiet", "--raw", "--nodbus", "\(directory)/screen.pgm"])
            return String(decoding: try await SubprocessRunner().run(command).output.dropLast(), as: UTF8.self)
        }
    }

    @Test(
        "The QR code leads to the approval of the host's key, if an approval would help",
        arguments: [
            (.unapproved, "host-1", true, "waiting for approval", true),
            (.unapproved, String(repeating: "n", count: 63), true, "waiting for approval", true),
            (.failed(.unauthorized, message: "token: is unknown"), "host-1", true, "token: is unknown", true),
            (.failed(.timeout, message: "no \\l \u{1B}[2J route"), "host-1", false, "cannot reach the hub", true),
            (.failed(.timeout, message: String(repeating: "x", count: 4000)), "host-1", true, "cannot reach", false),
            (.failed(.forbidden, message: "is revoked"), "host-1", false, "is revoked", false),
        ] as [(RegistrationStatus.State, String, Bool, String, Bool)])
    func showsStatus(
        state: RegistrationStatus.State, name: String, hasToken: Bool, text: String, hasQRCode: Bool
    ) async throws {
        let lines = try await lines(of: state, name: name, hasToken: hasToken)
        for part in [text, "3f5a-91c2-07be-44d1-a8e0", TestHost.address, ":5080"] {
            #expect(lines.contains { $0.contains(part) }, "\(part)")
        }
        let url = "https://hub.example.com:7443/hosts/shops/\(name)/pair/\(Self.digits)"
        #expect(try await scan(lines) == (hasQRCode ? url : ""))
    }

    @Test("A host that waits for approval reports its hardware, shows the hub's project, and logs only once")
    func reportsWhileWaiting() async throws {
        let files = ["/etc/corbel/hub-ca.pem": "CA", "/proc/cpuinfo": "processor\t: 0\n"]
        let host = try TestHost(files: files) { _ in
            HTTPResponse(["state": "Unapproved", "namespace": "shops"], status: 202)
        }
        let log = RecordedLog()
        let projects = Mutex<[String]>([])
        let link = HubLink(host.configuration, effects: host.effects, logger: log.logger)
        try await runTogether([
            { _ = try await link.register { status in projects.withLock { $0.append(status.project) } } },
            { try await host.passTime { projects.withLock { $0.count >= 3 } } },
        ])
        #expect(projects.withLock { Set($0) } == ["shops"] && log.messages.count == 1, "\(log.messages)")
        let request = try #require(host.httpClient.calls.first)
        #expect(try JSONValue(parsing: request.body)["inventory"] == ["processors": 1])
    }
}
