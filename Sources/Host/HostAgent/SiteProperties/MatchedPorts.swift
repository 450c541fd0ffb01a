import APICore
import Effects
import HostStateMachine

/// The interfaces that systemd-networkd has configured for the IDs in site properties. The two names differ for a port
/// that a `match` selects.
enum MatchedPorts {
    /// Returns the name of the interface for each ID. It is empty with systemd before version 250.
    static func names(commands: any CommandRunner) async -> [String: String] {
        let result = try? await commands.run(Command("networkctl", ["--json=short", "list"], outputLimit: 16 << 20))
        let listed = try? JSONValue(parsing: result?.output ?? [])
        var names: [String: String] = [:]
        for interface in listed?["Interfaces"]?.arrayValue ?? [] {
            guard let id = interface["NetworkFile"]?.stringValue.flatMap(NetworkdFiles.id(ofFile:)) else { continue }
            names[id] = interface["Name"]?.stringValue
        }
        return names
    }
}
