import CorbelAPI
import Daemon
import Effects
import Glibc
import Logging

/// The entry point of `corbel-agent`. On an error, it prints the error and exits with 1.
@main
struct CorbelAgent {
    static func main() async {
        do {
            switch try AgentCommand(Array(CommandLine.arguments.dropFirst())) {
            case .run(let configuration, let logFormat): try await run(configuration, logFormat)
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
            try await AgentProcess(configuration: configuration).run()
        } catch {
            await AgentProcess.recoverFromStuckTrial(configuration: configuration)
            guard logFormat == .json else { throw error }
            Logger(label: "corbel-agent").critical("agent failed", metadata: ["error": "\(error)"])
            exit(1)
        }
    }

    private static func fail(_ message: String, hint: String? = nil) -> Never {
        StandardError.write("error: \(message)\n" + (hint.map { "hint: \($0)\n" } ?? ""))
        exit(1)
    }
}
