import ControlLoop
import CorbelAPI
import Testing

@testable import Hub

@Suite("How hosts notice new site properties")
struct HostSiteReconcilerTests {
    @Test("An EdgeHost changes with its cluster's properties and the proxy's Secret, and otherwise stays")
    func followsInputs() {
        var host = EdgeHost(namespace: "default", name: "m1")
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.spec = ["site": ["proxy": ["httpProxy": "http://p", "credentialsFrom": ["name": "proxy"]]]]
        var secret = Secret(namespace: "default", name: "proxy")
        func changesHost() -> Bool {
            let snapshot = Snapshot([Unstructured(host), Unstructured(cluster), Unstructured(secret)])
            let outcome = HostSiteReconciler().reconcile(host.key, in: snapshot, now: Timestamp(seconds: 0))
            guard case .updateStatus(let written)? = outcome.mutations.first else { return false }
            host = EdgeHost(written)
            return true
        }
        var changes = [changesHost()]
        host.consumerCluster = "shop"
        changes += [changesHost(), changesHost()]
        secret.resourceVersion = "7"
        changes.append(changesHost())
        cluster.siteProperties.ntpServers = ["a"]
        changes += [changesHost(), changesHost()]
        #expect(changes == [false, true, false, true, true, false])
    }
}
