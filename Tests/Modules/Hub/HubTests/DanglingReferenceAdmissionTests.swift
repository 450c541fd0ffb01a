import APIMachinery
import CorbelAPI
import ResourceClient
import ResourceStore
import Testing

@testable import APIServer
@testable import Hub

@Suite("Warnings about references that match nothing")
struct DanglingReferenceAdmissionTests {
    private struct Permissions: Authorizer {
        let isAllowed: Bool

        func allows(_ attributes: RequestAttributes) async -> Bool { isAllowed }

        func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { isAllowed }
    }

    private let client = APIServer.inMemory(store: MemoryStore()).client(as: HubServer.systemUser)

    init() async throws {
        for name in ["default", "corbel-system"] { _ = try await client.create(Namespace(name: name), by: "test") }
    }

    private func warnings<Kind: TypedResource>(about object: Kind, mayRead: Bool = true) async -> [String] {
        let request = AdmissionRequest(
            object: Unstructured(object), subresource: "", user: UserInfo(name: "ada", groups: []),
            now: Timestamp(seconds: 0), definition: Kind.definition)
        return await DanglingReferenceAdmission(client: client, authorizer: Permissions(isAllowed: mayRead))
            .warnings(request)
    }

    @Test("The Secret of a BMC has to exist, with both keys")
    func bmc() async throws {
        var host = EdgeHost(namespace: "default", name: "till")
        host.spec = ["bmc": ["address": "https://192.0.2.101", "credentialsFrom": ["name": "bmc"]]]
        #expect(await warnings(about: host) == ["spec.bmc.credentialsFrom: the Secret bmc does not exist"])
        var secret = Secret(namespace: "default", name: "bmc")
        secret.encodedData = ["user": "YQ==", "password": "YQ=="]
        _ = try await client.create(secret, by: "test")
        #expect(await warnings(about: host) == ["spec.bmc.credentialsFrom: the Secret bmc lacks the key username"])
        _ = try await client.amend(secret.key, by: "test") { _ in ["data": ["username": "YQ=="]] }
        #expect(await warnings(about: host).isEmpty)
    }

    @Test(
        "A receiver's selector has to match a cluster", arguments: [("", 0), ("region=north", 0), ("region=nort", 1)])
    func selector(text: String, count: Int) async throws {
        var cluster = EdgeCluster.sample()
        cluster.labels = ["region": "north"]
        _ = try await client.create(cluster, by: "test")
        var receiver = AlertReceiver(namespace: "default", name: "mail")
        receiver.clusterSelector = text
        #expect(await warnings(about: receiver).count == count)
    }

    @Test("A role for an unknown user is reported to those who may read users")
    func users() async throws {
        _ = try await client.create(User(namespace: "corbel-system", name: "grace"), by: "test")
        var binding = RoleBinding(namespace: "default", name: "editors")
        binding.json["subjects"] = [
            ["kind": "User", "name": "grace"], ["kind": "User", "name": "garce"], ["kind": "Group", "name": "staff"],
            ["kind": "User", "name": "oidc:ada@example.com"],
        ]
        #expect(
            await warnings(about: binding).map { $0.prefix { $0 != ";" } } == [
                #"subjects: the hub has no user "garce""#, #"subjects: the hub has no team "staff""#,
            ])
        #expect(await warnings(about: binding, mayRead: false).isEmpty)
    }
}
