import APIMachinery
import APIServer
import CorbelAPI
import ResourceClient
import ResourceStore
import Testing

@testable import Hub

@Suite("Admission of references to Secrets")
struct SecretReferenceAdmissionTests {
    private static let cases: [(JSONValue, StatusError.Reason?)] = [
        (["variablesFrom": [["name": "known"], ["name": "other"]]], .forbidden),
        (["userDataFrom": ["name": "other"]], .forbidden),
        (["userDataFrom": ["name": "known"]], nil),
        (["infrastructure": ["credentialsFrom": ["name": "known"]]], .forbidden),
        (["infrastructure": ["securityGroups": ["other"]]], .forbidden),
    ]

    @Test("A cluster gets another Secret, or use of one, only from a user who may read it", arguments: cases)
    func admits(spec: JSONValue, refusal: StatusError.Reason?) async throws {
        let store = MemoryStore()
        let owner = APIServer.inMemory(store: store).client(as: HubServer.systemUser)
        var cluster = EdgeCluster.sample()
        cluster.spec["variablesFrom"] = [["name": "known"]]
        cluster.spec["infrastructure"] = ["provider": "AWS", "region": "eu-west-1", "credentialsFrom": ["name": "aws"]]
        _ = try await owner.create(Namespace(name: "default"), by: "test")
        _ = try await owner.create(cluster, by: "test")
        // This authorizer lets nobody read a Secret.
        let plugin = SecretReferenceAdmission(client: owner, authorizer: UnionAuthorizer([]))
        let client = APIServer.inMemory(plugins: [plugin], store: store).client(as: HubServer.systemUser)
        do {
            _ = try await client.amend(cluster.key, by: "test") { _ in ["spec": spec] }
            #expect(refusal == nil)
        } catch let error as StatusError {
            #expect(error.reason == refusal, "\(error.message)")
        }
    }

    @Test("Only a user who may read the password of a BMC chooses where it is sent")
    func bmcPassword() async throws {
        let store = MemoryStore()
        let owner = APIServer.inMemory(store: store).client(as: HubServer.systemUser)
        var host = EdgeHost(namespace: "default", name: "till")
        host.spec = ["bmc": ["address": "https://192.0.2.101", "credentialsFrom": ["name": "bmc"]]]
        _ = try await owner.create(Namespace(name: "default"), by: "test")
        _ = try await owner.create(host, by: "test")
        let plugin = SecretReferenceAdmission(client: owner, authorizer: UnionAuthorizer([]))
        let client = APIServer.inMemory(plugins: [plugin], store: store).client(as: HubServer.systemUser)
        _ = try await client.amend(host.key, by: "test") { _ in ["spec": ["maintenance": true]] }
        let change: JSONValue = ["spec": ["bmc": ["address": "https://203.0.113.9"]]]
        let key = host.key
        let error = await #expect(throws: StatusError.self) {
            _ = try await client.patch(key, .merge, change, subresource: nil, WriteOptions(fieldManager: "test"))
        }
        #expect(error?.reason == .forbidden)
    }
}
