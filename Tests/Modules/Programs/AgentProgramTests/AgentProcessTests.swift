import CorbelAPI
import EffectsLinux
import HostAgent
import TestSupport
import Testing

@testable import corbel_agent

@Suite("Start of corbel-agent")
struct AgentProcessTests {
    @Test("The error for a configuration that is not JSON names the file")
    func invalidJSONErrorNamesFile() async throws {
        let error = await #expect(throws: StatusError.self) {
            _ = try await AgentProcess(configuration: "/etc/passwd")
        }
        #expect(error?.message.hasPrefix("/etc/passwd is not valid JSON: ") == true)
    }

    @Test("If the configuration is truncated or has an invalid field, the agent starts with the last valid one")
    func fallsBackToLastValidConfiguration() async throws {
        try await ScratchDirectory.with { directory in
            let (files, path) = (LinuxFiles(), directory + "/agent.json")
            let text = #"""
                {"name": "host-1", "address": "192.0.2.11", "dataDirectory": "/var/lib/corbel",
                 "hub": {"url": "https://hub.example:7443", "caFile": "/var/lib/corbel/hub-ca.pem"}}
                """#
            try await files.writeDurably(path, Array(text.utf8), mode: 0o644)
            let valid = try await AgentProcess(configuration: path).agent
            let truncations = stride(from: 0, to: text.count, by: 20).map { String(text.prefix($0)) }
            for content in truncations + [text.replacing("192.0.2.11", with: "192.0.2")] {
                try await files.writeDurably(path, Array(content.utf8), mode: 0o644)
                #expect(try await AgentProcess(configuration: path).agent == valid)
                #expect(try await files.read(path, limit: 1 << 10) == Array(content.utf8))
            }
        }
    }

    @Test("Trial recovery uses the last valid configuration, or else the invalid one")
    func trialRecoveryUsesBestAvailableConfiguration() async throws {
        try await ScratchDirectory.with { directory async throws in
            let (files, path) = (LinuxFiles(), directory + "/agent.json")
            func bootVariables(after content: String) async throws -> String? {
                try await files.writeDurably(path, Array(content.utf8), mode: 0o644)
                return await AgentProcess.usableSettings(in: path)["host", "bootVariables"]?.stringValue
            }
            #expect(try await bootVariables(after: "{") == nil)
            #expect(try await bootVariables(after: #"{"host": {"bootVariables": "/boot/left"}}"#) == "/boot/left")
            let valid = #"""
                {"name": "host-1", "address": "192.0.2.11", "dataDirectory": "/var/lib/corbel",
                 "hub": {"url": "https://hub.example:7443", "caFile": "/var/lib/corbel/hub-ca.pem"},
                 "host": {"bootVariables": "/boot/valid"}}
                """#
            for content in [valid, "{"] { #expect(try await bootVariables(after: content) == "/boot/valid") }
        }
    }
}
