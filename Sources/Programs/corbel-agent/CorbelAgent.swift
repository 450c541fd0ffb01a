import CorbelAPI
import Effects
import Glibc

/// The program `corbel-agent`: composition only. It exits with 0, or with 1 after reporting the error on
/// standard error.
@main
struct CorbelAgent {
    static func main() async {
        do {
            switch try AgentCommand(Array(CommandLine.arguments.dropFirst())) {
            case .run(let configuration): try await run(configuration)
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

    private static func run(_ configuration: String) async throws {
        do {
            try await AgentProcess(configuration: configuration).run()
        } catch {
            await AgentProcess.recoverFromStuckTrial(configuration: configuration)
            throw error
        }
    }

    private static func fail(_ message: String, hint: String? = nil) -> Never {
        let text = "error: \(message)\n" + (hint.map { "hint: \($0)\n" } ?? "")
        // Nothing can be done if standard error accepts no bytes.
        _ = Array(text.utf8).withUnsafeBytes { write(STDERR_FILENO, $0.baseAddress, $0.count) }
        exit(1)
    }
}
