import Alerts
import CorbelAPI
import Testing

@Suite struct DeliveryTests {
    private let now = Timestamp(seconds: 1_800_000_000)
    private var receiver = AlertReceiver(namespace: "north", name: "hook")
    private var log = AlertLog(namespace: "north", name: "shop")

    /// The receiver is 30 hours old. The first notification is of an alert that still fires.
    init() {
        receiver.uid = "r"
        receiver.url = "https://hooks.example.com"
        receiver.json["metadata", "creationTimestamp"] = .string((now - .seconds(30 * 3600)).rfc3339)
        let entries: [(ClusterNotification.State, Int)] = [(.firing, 40), (.event, 25), (.resolved, 2), (.event, 1)]
        var notifications: [ClusterNotification] = []
        for (state, hours) in entries {
            var notification = ClusterNotification()
            notification.sequence = notifications.count + 1
            notification.state = state
            notification.time = now - .seconds(hours * 3600)
            notifications.append(notification)
        }
        log.alerts = [ClusterAlert { $0.notification = notifications[0] }]
        log.notifications = Array(notifications.dropFirst())
        log.clusterLabels = ["tier": "test"]
    }

    @Test("A receiver gets what fires, and what is recent, wanted and not delivered")
    func selectsNotifications() {
        func due(_ change: (inout AlertReceiver, inout AlertLog) -> Void) -> [Int] {
            var (receiver, log) = (self.receiver, self.log)
            change(&receiver, &log)
            return receiver.notifications(dueFrom: log, now: now).map { $0.sequence }
        }
        #expect(due { _, _ in } == [1, 3, 4])
        #expect(due { $1.delivered = ["r": 3, "other": 4] } == [4])
        #expect(due { receiver, _ in receiver.topics = [.updates] } == [4])
        #expect(due { receiver, _ in receiver.clusterSelector = "tier!=test" } == [])
        #expect(due { receiver, _ in receiver.json["metadata", "creationTimestamp"] = .string(now.rfc3339) } == [1])
    }

    @Test("A receiver has one job at a time, with a growing delay after failures, and only for its own project")
    func backsOff() {
        var (schedule, stranger) = (DeliverySchedule(), receiver)
        stranger.namespace = "south"
        for object in [Unstructured(receiver), Unstructured(stranger), Unstructured(log)] {
            schedule.observe(object, isDeleted: false, now: now)
        }
        var starts: [Int] = []
        for second in 0...1000 {
            for job in schedule.start(now: now, uptime: .seconds(second)) {
                let overlapping = schedule.start(now: now, uptime: .seconds(second))
                #expect(overlapping.isEmpty && job.logs == ["shop"] && job.pendingCount == 3)
                schedule.finish(job, hasFailed: true, uptime: .seconds(second))
                starts.append(second)
            }
        }
        #expect(starts == [0, 5, 15, 35, 75, 155, 315, 615, 915])
    }

    @Test("A Secret cannot add an option of curl")
    func refusesInjection() throws {
        var secret = Secret(namespace: "north", name: "hook")
        secret.encodedData = ["token": Base64.encode(Array("x\"\nupload-file = /etc/shadow".utf8))]
        let test = OutgoingNotification(testing: receiver, now: now)
        let request = try CurlRequest([test], to: receiver, secret: secret, now: now)
        let address = try #require(IPAddress("192.0.2.1"))
        #expect(throws: DeliveryError.self) { try request.configuration(address: address, bodyFile: "/b", caFile: nil) }
    }

    @Test("Settings that a delivery would not use are refused")
    func refusesUnusedSettings() {
        var secret = Secret(namespace: "north", name: "hook")
        secret.encodedData = ["token": "eA==", "username": "eA=="]
        let test = OutgoingNotification(testing: receiver, now: now)
        #expect(throws: DeliveryError.self) { try CurlRequest([test], to: receiver, secret: secret, now: now) }

        var plain = receiver
        plain.channel = .alertmanager
        plain.url = "http://alerts.example.com/api/v2/alerts"
        plain.json["spec", "topics"] = []
        plain.caBundle = "-----BEGIN CERTIFICATE-----"
        #expect(plain.validationErrors.map(\.field) == ["spec.url", "spec.topics", "spec.caBundle"])
    }

    @Test("curl is limited to the protocols of receivers")
    func limitsProtocols() throws {
        let test = OutgoingNotification(testing: receiver, now: now)
        let request = try CurlRequest([test], to: receiver, secret: nil, now: now)
        let address = try #require(IPAddress("192.0.2.1"))
        let text = try request.configuration(address: address, bodyFile: "/b", caFile: nil)
        #expect(text.contains(#"proto = "=http,https,smtp,smtps""#))
    }

    @Test("The fields of a receiver have to fit its type")
    func validatesReceiver() {
        var mail = receiver
        mail.channel = .email
        mail.clusterSelector = "a in ("
        #expect(receiver.validationErrors.isEmpty)
        #expect(mail.validationErrors.map(\.field) == ["spec.url", "spec.from", "spec.to", "spec.clusterSelector"])
    }
}
