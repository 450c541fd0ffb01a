import CorbelAPI
import Effects
import KubeClient
import Synchronization
import TestSupport
import Testing

@testable import SiteServices

@Suite("Search for a host's own machine", .timeLimit(.minutes(1)))
final class MachineSearchTests: Sendable {
    /// The name of the host's machine. The API server has another machine, too.
    private let name = Mutex("edge-host-1")

    private func machine(_ name: String, of host: String) -> JSONValue {
        var machine = HostMachine(namespace: "default", name: name)
        machine.hostName = host
        machine.resourceVersion = "7"
        return machine.json
    }

    private func response(to request: HTTPRequest) -> HTTPResponse {
        // Accepts reports unchanged.
        guard request.method == "GET" else { return HTTPResponse(status: 200, body: request.body) }
        let own = machine(name.withLock { $0 }, of: TestHost.name)
        if request.url.contains("watch=true") {
            let event: JSONValue = ["type": "MODIFIED", "object": own]
            return HTTPResponse(status: 200, body: event.encoded + [0x0A])
        }
        let all = [machine("edge-another", of: "another"), own]
        let shown = all.filter { machine in
            !request.url.contains("fieldSelector")
                || request.url.contains("metadata.name%3D\(machine["metadata", "name"]?.stringValue ?? "")")
        }
        return HTTPResponse(["metadata": ["resourceVersion": "7"], "items": .array(shown)])
    }

    /// Returns the read requests in order, each with the name of the machine that it selects, or `all`.
    private func reads(to host: TestHost) -> [String] {
        host.httpClient.calls.filter { $0.method == "GET" }.map { request in
            let verb = request.url.contains("watch=true") ? "watch" : "list"
            let selector = request.url.split(separator: "metadata.name%3D").dropFirst().first?.prefix { $0 != "&" }
            return "\(verb) \(selector ?? "all")"
        }
    }

    @Test("A host lists all machines once, then only its own until that gets another name")
    func selectsByName() async throws {
        let host = try TestHost { self.response(to: $0) }
        let client = KubeClient(server: "https://site.example", httpClient: host.httpClient, registry: .site)
        let link = MachineLink(
            hostName: TestHost.name, address: TestHost.address, namespace: "default",
            owners: { [("site", client)] }, time: host.time, logger: host.logger)
        await withTaskGroup(of: Void.self) { group in
            group.addTask { try? await link.watch { _ in } }
            func wait(for count: Int) async {
                while reads(to: host).count < count, !Task.isCancelled {
                    host.time.pass(.seconds(1))
                    await Task.yield()
                }
            }
            await wait(for: 4)
            let own = "edge-host-1"
            #expect(reads(to: host).prefix(4) == ["list all", "watch \(own)", "list \(own)", "watch \(own)"])
            let seen = reads(to: host).count
            name.withLock { $0 = "other-host-1" }
            await wait(for: seen + 5)
            #expect(reads(to: host).dropFirst(seen).contains("list all"))
            #expect(reads(to: host).last?.hasSuffix("other-host-1") == true)
            group.cancelAll()
        }
    }
}
