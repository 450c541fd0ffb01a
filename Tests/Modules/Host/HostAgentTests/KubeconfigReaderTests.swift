import CorbelAPI
import Effects
import HostStorage
import KubeClient
import Synchronization
import TestSupport
import Testing

@testable import SiteServices

@Suite("Kubeconfigs on a host")
struct KubeconfigReaderTests {
    private static let kubeconfig = Kubeconfig(
        name: "default", server: "https://127.0.0.1:6444", caBundle: Array("CA".utf8), userName: "default-auth",
        certificate: Array("certificate".utf8), privateKey: Array("key".utf8))

    @Test("A YAML kubeconfig is converted once per change, and kubelet's rotated certificate is read every time")
    func cachesYAMLConversion() async throws {
        let path = "/etc/kubernetes/kubelet.conf"
        let rotated = "/var/lib/kubelet/pki/kubelet-client-current.pem"
        let commands = RecordedCommands { _ in
            var json = Self.kubeconfig.json
            let user: JSONValue = ["client-certificate": .string(rotated), "client-key": .string(rotated)]
            json["users"] = [["name": "default-auth", "user": user]]
            return CommandResult(.exited(0), output: json.encoded)
        }
        let host = try TestHost(files: [path: "apiVersion: v1"], commands: commands)
        let identities = Mutex<[ClientIdentity]>([])
        var effects = host.effects
        effects.httpClient = { [httpClient = host.httpClient] identity in
            identities.withLock { $0.append(identity) }
            return httpClient
        }
        let site = SiteAccess(
            effects: effects, directory: host.directory, hub: host.hub, balancer: host.site.balancer, project: "default"
        )
        for certificate in ["first", "first", "second"] {
            try await host.files.writeDurably(rotated, Array(certificate.utf8), mode: 0o600)
            #expect(try await site.node() != nil)
            let expected = ClientIdentity(
                caBundle: Self.kubeconfig.caBundle, certificate: Array(certificate.utf8),
                privateKey: Array(certificate.utf8))
            #expect(identities.withLock { $0.last } == expected)
        }
        #expect(host.commands.lines.count == 1)
        try await host.files.writeDurably(path, Array("apiVersion: v1 # another".utf8), mode: 0o600)
        #expect(try await site.node() != nil)
        #expect(host.commands.lines.count == 2)
    }

    @Test("A JSON kubeconfig needs no conversion")
    func readsJSONDirectly() async throws {
        let host = try TestHost(files: ["/etc/kubernetes/admin.conf": Self.kubeconfig.json.encodedText])
        let read = try await KubeconfigReader(effects: host.effects).kubeconfig(at: "/etc/kubernetes/admin.conf")
        #expect(read.json == Self.kubeconfig.json)
        #expect(host.commands.lines == [])
    }
}
