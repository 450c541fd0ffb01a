import CloudConfig
import Daemon
import Testing

@testable import corbel_agent

@Suite("Command line of corbel-agent")
struct AgentCommandTests {
    @Test(
        "Valid command lines are parsed",
        arguments: [
            (["run", "--config", "/etc/corbel/agent.json"], AgentCommand.run(configuration: "/etc/corbel/agent.json")),
            (["stage", "rootfs"], .stage(.rootfs)),
            (["run", "--config=agent.json"], .run(configuration: "agent.json")),
            (["run", "--config=a=b"], .run(configuration: "a=b")), (["version"], .version()),
            (["--version"], .version()),
            (["help"], .help), (["--help"], .help), (["-h"], .help), (["run", "--help"], .help),
            (["run", "--config", "x", "-h"], .help),
            (["run", "--log-format", "json", "--config", "x"], .run(configuration: "x", logFormat: .json)),
            (["run", "--config", "x", "--log-format=text"], .run(configuration: "x", logFormat: .text)),
        ])
    func parsesValidArguments(words: [String], command: AgentCommand) throws {
        #expect(try AgentCommand(words) == command)
    }

    @Test(
        "An invalid command line is rejected, with the wrong or missing argument in the error",
        arguments: [
            (["stage"], "initramfs"), (["stage", "before-reset"], "initramfs"),
            ([], "command"), (["start"], "start"), (["run"], "--config"), (["run", "--config"], "--config"),
            (["run", "--config="], "--config"), (["run", "--config", "--verbose"], "--config"),
            (["run", "--config", "x", "--log-format", "xml"], "xml"),
            (["run", "agent.json"], "agent.json"), (["run", "--configuration", "x"], "--configuration"),
            (["run", "--config", "a", "--config", "b"], "twice"), (["version", "now"], "now"), (["", "x"], "\"\""),
        ])
    func rejectsInvalidArguments(words: [String], named: String) throws {
        let error = try #require(throws: UsageError.self) { try AgentCommand(words) }
        #expect(error.message.contains(named))
    }
}
