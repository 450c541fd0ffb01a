import CorbelAPI
import ResourceClient
import Testing
import WebUI

@testable import Console

@Suite("Alerts in the console")
struct AlertTests {
    @Test("The fleet's page shows the alerts that fire")
    func listsFiringAlerts() async throws {
        let console = try await TestConsole()
        var log = try await console.client.create(AlertLog(namespace: "default", name: "shop"), by: "test")
        var firing = ClusterAlert { $0.message = "etcd has no quorum" }
        firing.notification = ClusterNotification { $0.sequence = 1 }
        log.alerts = [firing, ClusterAlert { $0.message = "only pending" }]
        log.firingCount = 1
        _ = try await console.client.updateStatus(log, by: "test")
        let page = await console.get("/alerts").main
        #expect(page.contains("etcd has no quorum") && !page.contains("only pending"))
    }

    @Test("One alert can have a delay of its own")
    func setsDelayOfAlert() async throws {
        let console = try await TestConsole()
        try await console.put(Samples.cluster("site", ["owner": "Site"]))
        let fields = ["alertAfter": "5m", "resolveAfter": "1m", "after-PodStatus": "20m"]
        _ = await console.post("/clusters/default/site/alerts/edit", fields)
        let cluster = EdgeCluster(try await console.client.get(EdgeCluster.key(namespace: "default", name: "site")))
        let overrides: [HealthPolicy.Override] = cluster.healthPolicy.overrides
        let delay: Duration? = overrides.first?.alertAfter
        #expect(overrides.map { $0.name } == ["PodStatus"])
        #expect(delay == Duration.seconds(1200))
    }

    @Test("Credentials that would not be used are refused", arguments: ["password", "username token", "path"])
    func refusesUnusedCredentials(keys: String) async throws {
        let console = try await TestConsole()
        var fields = [
            "project": "default", "name": "am", "type": "Alertmanager", "url": "https://am.example", "topics": "Alerts",
        ]
        for key in keys.split(separator: " ") { fields[String(key)] = "x" }
        _ = await console.post("/alerts/receivers/new", fields)
        let receivers = try await console.client.list(AlertReceiver.self, namespace: "default")
        #expect(receivers.isEmpty)
    }

    @Test("A receiver keeps its credentials in a Secret, and can be tested")
    func managesReceivers() async throws {
        let (console, path) = (try await TestConsole(), "/alerts/receivers")
        let fields = [
            "project": "default", "name": "chat", "type": "Webhook", "url": "https://chat.example", "token": "t",
            "topics": "Alerts",
        ]
        #expect(await console.post(path + "/new", fields).location == path)
        let secret = try await console.client.find(Secret.self, namespace: "default", name: "receiver-chat")
        #expect(secret?.encodedData == ["token": "dA=="])
        _ = await console.post(path + "/default/chat/test")
        #expect(await console.get(path).main.contains("Testing"))
    }
}
