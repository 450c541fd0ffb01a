import CorbelAPI
import Effects
import EffectsLinux
import Foundation
import Networking
import Providers
import TestSupport
import Testing

@Suite("The contract of a provider", .serialized)
struct ProviderContractTests {
    private static let environment = ProcessInfo.processInfo.environment
    /// `make provider-test` installs what the others need, and names them.
    private static let names = (environment["CORBEL_PROVIDERS"] ?? "Webhook").split(separator: " ").map { String($0) }

    @Test("It explains what is wrong, and each step can be repeated", arguments: names)
    func contract(name: String) async throws {
        try await ScratchDirectory.with { directory in
            let environment = ["PATH": Self.environment["PATH"] ?? ""]
            let python = "\(packageDirectory)/Tools/python"
            let arguments = ["-m", "System.providers.serve", name, directory]
            _ = try await SubprocessRunner().run(Command("mkfifo", ["\(directory)/ready"]))
            try await runTogether([
                {
                    let command = Command(python, arguments, environment: environment, timeout: .seconds(900))
                    let result = try await SubprocessRunner().run(command)
                    Issue.record("the server has ended: \(String(decoding: result.errorOutput, as: UTF8.self))")
                },
                {
                    let command = Command("cat", ["\(directory)/ready"], timeout: .seconds(300))
                    let server = try JSONValue(parsing: try await SubprocessRunner().run(command).output)
                    try await checkErrors(server)
                    try await checkLifecycle(server)
                },
            ])
        }
    }

    private func makeProvider(_ server: JSONValue, with key: String = "credentials") throws -> any MachineProvider {
        let clients = HTTPClientCache()
        let factory = ProviderFactory(
            files: LinuxFiles(), commands: SubprocessRunner(), time: SystemClock(), random: SystemRandom()
        ) { identity, _ in try clients.httpClient(for: identity) }
        return try factory.make(
            InfrastructureSpec(json: server["infrastructure"] ?? [:]),
            credentials: [String: String].decodeField(server[key] ?? [:]) ?? [:])
    }

    private func checkErrors(_ server: JSONValue) async throws {
        let template = InstanceTemplate(json: server["template"] ?? [:])
        var (noNetwork, noImage) = (template, template)
        noNetwork.network += "-missing"
        noImage.image += "-missing"
        let cases: [(String, InstanceTemplate, ProviderError.Reason)] = [
            ("wrongCredentials", template, .unauthorized), ("noCredentials", template, .unauthorized),
            ("credentials", noNetwork, .networkNotFound), ("credentials", noImage, .imageNotFound),
        ]
        for (key, template, reason) in cases {
            let error = await #expect(throws: ProviderError.self) {
                try await makeProvider(server, with: key).check(template)
            }
            #expect(error?.reason == reason, "\(error?.description ?? "")")
        }
        // An empty list would mean that all machines are gone.
        await #expect(throws: ProviderError.self) {
            _ = try await makeProvider(server, with: "wrongCredentials").find(owner: "corbel-0123456789")
        }
    }

    private func checkLifecycle(_ server: JSONValue) async throws {
        let (provider, template) = (try makeProvider(server), InstanceTemplate(json: server["template"] ?? [:]))
        func request(_ owner: String) -> InstanceRequest {
            InstanceRequest(
                name: owner + "-a", owner: owner, template: template, userData: "#cloud-config\n{\"a\": \"<&+\"}")
        }
        func expect(_ request: InstanceRequest, _ power: [Instance.PowerState], _ step: Comment) async throws {
            let found = try await provider.find(owner: request.owner)
            let (states, names) = (found.map(\.power), found.map(\.name))
            let expected = power.map { _ in request.name }
            #expect(states == power && names == expected, step)
        }
        let (own, other) = (request("corbel-0123456789"), request("corbel-abcdef0123"))
        try await provider.check(template)
        for request in [own, own, other] { try await provider.create(request) }
        try await expect(own, [.on], "created twice")

        let ca = ClientIdentity(caBundle: Array((server["credentials", "ca.crt"]?.stringValue ?? "").utf8))
        let stop = HTTPRequest("POST", server["stop"]?.stringValue ?? "", body: Array(own.name.utf8))
        let userData = try JSONValue(parsing: try await TLSHTTPClient(ca).send(stop, limit: 1 << 20).body)
        #expect(userData.stringValue == own.userData)
        try await expect(own, [.off], "stopped")
        try await provider.create(own)
        try await expect(own, [.on], "completed")

        for request in [own, other] {
            try await expect(other, [.on], "another owner's")
            let found = try await provider.find(owner: request.owner)
            for instance in found + found { try await provider.delete(instance) }
            try await expect(request, [], "deleted twice")
        }
    }
}
