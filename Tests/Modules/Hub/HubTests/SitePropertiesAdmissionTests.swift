import APIServer
import CorbelAPI
import ResourceClient
import ResourceStore
import Testing

@testable import Hub

@Suite("Admission of site properties")
struct SitePropertiesAdmissionTests {
    private static let moved: JSONValue = ["interfaces": [["name": "e0", "addresses": ["192.0.2.12/24"]]]]
    private static let cases: [(String, JSONValue, StatusError.Reason?)] = [
        ("spare", moved, nil), ("m1", moved, .invalid), ("shop", moved, .invalid),
        ("m1", ["interfaces": [["name": "e0", "addresses": ["192.0.2.11/24"]]]], nil),
        ("shop", ["ntpServers": ["a"]], nil), ("spare", ["nameservers": ["a"]], .invalid),
        ("m1", ["proxy": ["httpProxy": "http://p", "credentialsFrom": ["name": "proxy"]]], .forbidden),
    ]

    @Test("Members keep their address, clusters have no interfaces, and a Secret needs a reader", arguments: cases)
    func admits(name: String, site: JSONValue, refusal: StatusError.Reason?) async throws {
        let store = MemoryStore()
        let reader = APIServer.inMemory(store: store).client(as: HubServer.systemUser)
        _ = try await reader.create(Namespace(name: "default"), by: "test")
        _ = try await reader.create(EdgeCluster.sample(), by: "test")
        for name in ["m1", "spare"] {
            var host = EdgeHost(namespace: "default", name: name)
            host.consumerCluster = "shop"
            host = try await reader.create(host, by: "test")
            host.address = "192.0.2.11"
            _ = try await reader.updateStatus(host, by: "test")
        }
        // This authorizer lets nobody read a Secret.
        let plugin = SitePropertiesAdmission(client: reader, authorizer: UnionAuthorizer([]))
        let client = APIServer.inMemory(plugins: [plugin], store: store).client(as: HubServer.systemUser)
        let key = ObjectKey(
            name == "shop" ? EdgeCluster.groupKind : EdgeHost.groupKind, namespace: "default", name: name)
        do {
            _ = try await client.amend(key, by: "test") { _ in ["spec": ["site": site]] }
            #expect(refusal == nil)
        } catch let error as StatusError {
            #expect(error.reason == refusal, "\(error.message)")
        }
    }
}
