import CorbelAPI
import Effects
import SiteServices
import TestSupport
import Testing

@testable import HostAgent

@Suite("What a host knows of its site")
struct SiteDirectoryTests {
    @Test(
        "The cluster's own CA is used, unless a power cut has emptied its file",
        arguments: [("the cluster's", "the cluster's"), ("", "the one from the hub")])
    func prefersInstalledCA(installed: String, expected: String) async throws {
        let site = SiteAddress(endpoints: ["192.0.2.12:6443"], caBundle: "the one from the hub")
        let host = try TestHost(files: [
            "/etc/kubernetes/pki/ca.crt": installed, "/var/lib/corbel/site.json": site.json.encodedText,
        ])
        #expect(try await host.directory.caBundle() == Array(expected.utf8))
    }

    @Test("A host learns the address of its site anew if the disk has damaged the file", arguments: [false, true])
    func replacesDamagedFile(isUnreadable: Bool) async throws {
        let path = "/var/lib/corbel/site.json"
        let host = try TestHost(files: [path: "{\"endpoi"])
        if isUnreadable { host.files.damage(path, at: 0) }
        let directory = host.directory
        #expect(await directory.servers().isEmpty)
        #expect(try await directory.caBundle() == nil, "the host asks the hub")
        try await directory.learn(SiteAddress(endpoints: ["192.0.2.12:6443"], caBundle: "pem"))
        let servers = [SocketEndpoint(host: "192.0.2.12", port: 6443)]
        #expect(await directory.servers() == servers)
        #expect(await host.directory.servers() == servers)
    }
}
