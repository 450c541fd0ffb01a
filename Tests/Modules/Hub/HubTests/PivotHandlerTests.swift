import APIMachinery
import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import HostRegistration
import ResourceClient
import ResourceStore
import Testing

@testable import Hub

@Suite("Access to pivots")
struct PivotHandlerTests {
    /// Stores the cluster `shop` and its host `m1`, and returns the host's UID.
    private static func prepare(
        _ client: any ResourceClient, isApproved: Bool = true, isRevoked: Bool = false, masters: [String] = ["m1"],
        members: [String] = []
    ) async throws -> String {
        _ = try await client.create(Namespace(name: "default"), by: "test")
        var cluster = try await client.create(EdgeCluster.sample(hosts: masters), by: "test")
        cluster.controlPlaneMembers = members
        _ = try await client.updateStatus(cluster, by: "test")
        var host = EdgeHost(namespace: "default", name: "m1")
        host.isApproved = isApproved
        if isRevoked { host.json["spec", "revoked"] = true }
        host.consumerCluster = "shop"
        return try await client.create(host, by: "test").uid
    }

    /// Returns the response to the host `m1`, which requests the pivot of `shop`.
    private static func response(
        by client: any ResourceClient, toHostWithUID uid: String
    ) async throws -> APIResponse.Document {
        let request = APIRequest(
            method: "GET", path: PivotHandler.pathPrefix + "default/shop",
            user: HostIdentity(namespace: "default", name: "m1").user(uid: uid))
        let handler = PivotHandler(client: client, budget: HostWriteBudget(time: SystemClock()))
        guard case .document(let document) = await handler.handle(request) else {
            throw StatusError(.internalError, "the response is not a document")
        }
        return document
    }

    /// Returns the status code of the response to a host of `shop`.
    private func status(
        isApproved: Bool = true, isRevoked: Bool = false, hasOwnUID: Bool = true, masters: [String] = ["m1"],
        members: [String] = []
    ) async throws -> Int {
        let client = APIServer.inMemory().client(as: HubServer.systemUser)
        let uid = try await Self.prepare(
            client, isApproved: isApproved, isRevoked: isRevoked, masters: masters, members: members)
        return try await Self.response(by: client, toHostWithUID: hasOwnUID ? uid : "another").status
    }

    @Test("A host that is not approved, revoked, of another identity or no member of the control plane is refused")
    func deniesUnauthorizedHosts() async throws {
        // A host with access gets 404, since the pivot has not started.
        #expect(try await status() == 404)
        #expect(try await status(isApproved: false) == 403)
        #expect(try await status(isRevoked: true) == 403)
        #expect(try await status(hasOwnUID: false) == 403)
        #expect(try await status(masters: ["m2"]) == 403)
    }

    @Test("A member of the control plane that no pool names any more can still hand over its objects")
    func admitsLeavingMember() async throws {
        #expect(try await status(masters: ["m2"], members: ["m1"]) == 404)
    }

    @Test("The bundle has the objects of the cluster and the Secrets that it names, and needs nothing of others")
    func bundleContainsOnlyOwnObjects() async throws {
        let store = MemoryStore()
        let client = APIServer.inMemory(store: store).client(as: HubServer.systemUser)
        let uid = try await Self.prepare(client)
        let key = EdgeCluster.key(namespace: "default", name: "shop")
        let options = WriteOptions(fieldManager: "test")
        let spec: JSONValue = ["spec": ["variablesFrom": [["name": "passwords"]]]]
        _ = try await client.patch(key, .merge, spec, subresource: nil, options)
        let status: JSONValue = ["status": ["pivot": ["step": "Sealed", "epoch": 2]]]
        _ = try await client.patch(key, .merge, status, subresource: .status, options)
        _ = try await client.create(Cluster(namespace: "default", name: "shop"), by: "test")
        for (name, cluster) in [("shop-m1-bootstrap", "shop"), ("till-m2-bootstrap", "till"), ("passwords", nil)] {
            var secret = Secret(namespace: "default", name: name)
            if let cluster { secret.labels = [WellKnown.clusterName: cluster] }
            _ = try await client.create(secret, by: "test")
        }
        let damaged = #"{"metadata":{"labels":{"\#(WellKnown.clusterName)":"till"},"name":"till-1"},"spec":"#
        _ = try await store.put(
            "/default/corbel.dev/clusterrevisions/default/till-1", Array(damaged.utf8), expecting: .absent)

        let response = try await Self.response(by: client, toHostWithUID: uid)
        let bundle = try JSONValue(parsing: response.body)["bundle"] ?? [:]
        func names(_ part: String) -> [String] {
            (bundle[part]?.arrayValue ?? []).map { Unstructured(json: $0).name }.sorted()
        }
        #expect(names("moved") == ["shop", "shop-m1-bootstrap"])
        #expect(names("copied") == ["passwords", "shop"])
    }
}
