import CloudConfig
import CloudConfigRunner
import CorbelAPI
import Daemon
import Effects
import EffectsLinux
import Glibc
import HostAgent
import HostInstaller
import HostLinux
import HostStorage
import Logging
import Networking

/// The entry point of `corbel-agent`. On an error, it prints the error and exits with 1.
@main
struct CorbelAgent {
    static func main() async {
        do {
            switch try AgentCommand(Array(CommandLine.arguments.dropFirst())) {
            case .run(let configuration, let logFormat): try await run(configuration, logFormat)
            case .stage(let stage): try await stages().runAsStarted(stage)
            case .persistentPaths: for path in try await stages().persistentPaths() { print(path) }
            case .site: try await installSiteProperties()
            case .install(let medium): await NewHostCommands.install(from: medium)
            case .readCIData(let directory): try await NewHostCommands.firstBoot(in: directory).readSiteUserData()
            case .startHub:
                LogFormat.text.bootstrap()
                print(try await AgentProcess(configuration: "\(FirstBoot.dataDirectory)/agent.json").startHub())
            case .shutdown(let timeout, let absence): try await shutDown(within: timeout, backIn: absence)
            case .version(isJSON: true): print(AgentRelease.current.json.encodedText)
            case .version: print("corbel-agent \(CorbelVersion.current)")
            case .help: print(AgentCommand.usage, terminator: "")
            }
        } catch let error as UsageError {
            fail(error.message, hint: "run `corbel-agent help` to see the commands")
        } catch let error as StatusError {
            fail(error.message)
        } catch {
            fail("\(error)")
        }
    }

    private static func run(_ configuration: String, _ logFormat: LogFormat) async throws {
        logFormat.bootstrap()
        do {
            if configuration == "\(FirstBoot.dataDirectory)/agent.json" {
                let boot = NewHostCommands.firstBoot(in: FirstBoot.dataDirectory)
                if try await boot.readCloudUserData(http: { try TLSHTTPClient(ClientIdentity()) }) {
                    return try await SystemdPower(commands: SubprocessRunner(), files: LinuxFiles()).reboot()
                }
                try await boot.configure()
            }
            try await AgentProcess(configuration: configuration).run()
        } catch {
            await AgentProcess.recoverFromStuckTrial(configuration: configuration)
            guard logFormat == .json else { throw error }
            Logger(label: "corbel-agent").critical("agent failed", metadata: ["error": "\(error)"])
            exit(1)
        }
    }

    private static func shutDown(within timeout: Duration, backIn absence: Duration) async throws {
        let shutdown = try SiteShutdown(timeout: timeout, backIn: absence, now: SystemClock().now)
        let bootID = try await SystemdPower(commands: SubprocessRunner(), files: LinuxFiles()).bootID()
        try await StateStore(directory: FirstBoot.dataDirectory, files: LinuxFiles()).request(
            shutdown, endingBoot: bootID)
        try await SystemdSupervisor(commands: SubprocessRunner()).start("corbel-agent")
        print("The shutdown has started. This host is off within \(timeout.goNotation).")
    }

    /// Starts no server and needs no configuration, so it also works before systemd runs.
    private static func stages() -> HostStages {
        LogFormat.text.bootstrap()
        let logger = Logger(label: "corbel-agent")
        return HostStages(files: LinuxFiles(), commands: SubprocessRunner(), logger: logger)
    }

    private static func installSiteProperties() async throws {
        LogFormat.text.bootstrap()
        let commands = SubprocessRunner()
        try await SiteInstaller(
            files: LinuxFiles(), commands: commands, services: SystemdSupervisor(commands: commands)
        )
        .prepareBoot(from: FirstBoot.dataDirectory, logger: Logger(label: "corbel-agent"))
    }

    private static func fail(_ message: String, hint: String? = nil) -> Never {
        StandardError.write("error: \(message)\n" + (hint.map { "hint: \($0)\n" } ?? ""))
        exit(1)
    }
}
