import Alerts
import ControlLoop
import CorbelAPI
import Testing

@Suite struct ProjectAlertTests {
    @Test("A quarantine is announced once, and again if it returns after its release")
    func announcesQuarantine() throws {
        var snapshot = Snapshot()
        var quarantine = ImageQuarantine(namespace: "north", name: "os-2")
        quarantine.image = "os:2@sha256:2"
        quarantine.reason = "two sites have rolled back"
        let key = ScanReport.key(namespace: "north", name: ScanReport.objectName)
        for isReleased in [false, false, true, false] {
            quarantine.isReleased = isReleased
            snapshot.insert(Unstructured(quarantine))
            for _ in 1...3 {
                switch ProjectAlertReconciler().reconcile(key, in: snapshot, now: Timestamp(seconds: 0)).mutations.first
                {
                case .create(let object)?, .updateStatus(let object)?: snapshot.insert(object)
                default: break
                }
            }
        }
        let log = try #require(snapshot.get(AlertLog.self, namespace: "north", name: AlertLog.projectName))
        let message = "the OS image os:2@sha256:2 is quarantined: two sites have rolled back"
        #expect(log.notifications.map { $0.message } == [message, message])
    }

    @Test("A project has one alert, which is announced for each new vulnerability that a cluster has")
    func raisesOneAlert() throws {
        var snapshot = Snapshot()
        for name in ["shop", "kiosk"] {
            var revision = ClusterRevision(namespace: "north", name: "\(name)-1-1-a")
            revision.osImage = "os:1@sha256:1"
            var cluster = EdgeCluster(namespace: "north", name: name)
            cluster.currentRevision = revision.name
            for object in [Unstructured(revision), Unstructured(cluster)] { snapshot.insert(object) }
        }
        let logKey = AlertLog.key(namespace: "north", name: AlertLog.projectName)
        let now = Timestamp(seconds: 1_800_000_000)
        for critical in [[], ["CVE-1"], ["CVE-1"], ["CVE-2", "CVE-1"], ["CVE-2"], [String]()] {
            var report = ScanReport(namespace: "north", name: ScanReport.objectName)
            report.spec["images"] = [
                ["name": "os:1@sha256:1", "critical": JSONValue(critical)],
                ["name": "unused:1", "critical": ["CVE-9"]],
            ]
            snapshot.insert(Unstructured(report))
            for _ in 1...3 {
                switch ProjectAlertReconciler().reconcile(report.key, in: snapshot, now: now).mutations.first {
                case .create(let object)?, .updateStatus(let object)?: snapshot.insert(object)
                default: break
                }
            }
            let cluster = EdgeCluster.key(namespace: "north", name: logKey.name)
            #expect(AlertReconciler().reconcile(cluster, in: snapshot, now: now).mutations.isEmpty)
        }
        let sent = AlertLog(try #require(snapshot[logKey])).notifications
        #expect(sent.map { $0.state } == [.firing, .firing, .resolved])
        #expect(sent.last?.message == "2 clusters have critical vulnerabilities with a fix: CVE-2, CVE-1")
    }
}
