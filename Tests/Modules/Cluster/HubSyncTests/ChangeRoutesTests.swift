import CorbelAPI
import HubSync
import Testing

@Suite("Which hosts learn of a change")
struct ChangeRoutesTests {
    private let shop = EdgeCluster.key(namespace: "a", name: "shop")
    private var routes = ChangeRoutes()

    @discardableResult
    private mutating func record(_ key: ObjectKey, secret: String = "password", host: String = "h") -> HubMessage {
        var cluster = EdgeCluster(namespace: key.namespace, name: key.name)
        cluster.resourceVersion = "1"
        cluster.spec = [
            "pools": [["name": "main", "role": "control-plane", "hosts": [.string(host)]]],
            "variablesFrom": [["name": .string(secret)]],
        ]
        return routes.record(cluster, at: key)
    }

    @Test("A Secret concerns the clusters of its project that use it, for as long as they do")
    mutating func routesSecrets() {
        let secret = Unstructured(Secret(namespace: "a", name: "password"))
        let till = EdgeCluster.key(namespace: "a", name: "till")
        for key in [shop, till, EdgeCluster.key(namespace: "b", name: "shop")] { record(key) }
        #expect(routes.readers(of: secret) == [shop, till])
        record(till, secret: "another")
        #expect(routes.readers(of: secret) == [shop])
        _ = routes.record(nil, at: shop)
        #expect(routes.readers(of: secret) == [])
    }

    @Test("An object concerns only its own host or cluster, whichever project its labels name")
    func staysInProject() {
        let host = EdgeHost.key(namespace: "a", name: "h")
        let objects = [
            (Unstructured(HostMachine(namespace: "a", name: "x")), host),
            (Unstructured(ClusterUpdate(namespace: "a", name: "x")), shop),
            (Unstructured(ClusterRevision(namespace: "a", name: "x")), shop),
            (Unstructured(Secret(namespace: "a", name: "x")), shop),
        ]
        for (empty, reader) in objects {
            var object = empty
            object.spec = ["clusterName": "shop", "hostName": "h"]
            object.labels = [WellKnown.clusterName: "shop", WellKnown.clusterNamespace: "b"]
            #expect(routes.readers(of: object) == [reader])
        }
    }

    @Test("A signing request concerns a cluster only if its site is the signer")
    func routesSigningRequests() {
        var request = CertificateSigningRequest(name: "ada")
        request.labels = [WellKnown.clusterName: "shop", WellKnown.clusterNamespace: "a"]
        #expect(routes.readers(of: Unstructured(request)) == [])
        request.signerName = CertificateSigningRequest.siteSigner
        #expect(routes.readers(of: Unstructured(request)) == [shop])
    }

    @Test("Hosts read everything again when their permissions may have changed")
    mutating func resyncs() {
        let messages = [record(shop), record(shop), record(shop, host: "i"), record(shop, secret: "new", host: "i")]
        #expect(messages == [.resync, .changed(shop, resourceVersion: "1"), .resync, .resync])
        #expect(routes.controlPlane(of: shop) == ["i"])
    }
}
