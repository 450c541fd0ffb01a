public import CorbelAPI

/// A notification with its origin, in the formats of the receivers.
public struct OutgoingNotification: Sendable {
    /// How long Alertmanager keeps an alert firing without hearing from the hub.
    private static let alertLifetime = Duration.seconds(3600)
    /// How long it shows an event, which has to outlast its `group_interval`.
    private static let eventLifetime = Duration.seconds(900)

    private let content: ClusterNotification
    private let namespace: String
    /// Empty for a test, and for an alert about the whole project.
    private let cluster: String
    private let time: Timestamp
    /// The same for every attempt, so that a receiver can recognize a repetition.
    let id: String

    public init(_ notification: ClusterNotification, of log: AlertLog) {
        content = notification
        namespace = log.namespace
        cluster = log.name == AlertLog.projectName ? "" : log.name
        time = notification.time ?? Timestamp(seconds: 0)
        // A hub that was restored from a backup uses sequences again.
        id = "\(log.uid).\(notification.sequence).\(time.microseconds / 1_000_000)"
    }

    /// Creates the notification with which a user tests a receiver.
    public init(testing receiver: AlertReceiver, now: Timestamp) {
        content = ClusterNotification {
            $0.name = "Test"
            $0.message = "this is a test of the receiver \(receiver.name)"
        }
        (namespace, cluster, time) = (receiver.namespace, "", now)
        id = "\(receiver.uid).\(now.microseconds)"
    }

    private var title: String {
        let state = content.state == .resolved ? content.state.rawValue : content.severity.rawValue
        return "[\(state)] \(content.name) in \(cluster.isEmpty ? namespace : "\(namespace)/\(cluster)")"
    }

    /// What to run next.
    private var command: String? {
        if cluster.isEmpty, content.state == .firing { return "corbel profile outdated -n \(namespace)" }
        guard !cluster.isEmpty, content.state != .resolved else { return nil }
        let object = content.updateName.map { "clusterupdate \($0)" } ?? "edgecluster \(cluster)"
        return "corbel explain \(object) -n \(namespace)"
    }

    /// The body for a webhook. Chat services show its `text`.
    var webhookBody: JSONValue {
        let fields: [String: String?] = [
            "id": id, "state": content.state.rawValue, "name": content.name, "severity": content.severity.rawValue,
            "namespace": namespace, "cluster": cluster.isEmpty ? nil : cluster, "update": content.updateName,
            "message": content.message, "time": time.rfc3339, "since": content.since?.rfc3339, "command": command,
            "text": "\(title): \(content.message)",
        ]
        return JSONValue(fields.compactMapValues { $0 })
    }

    /// Returns the elements for Alertmanager's `POST /api/v2/alerts`.
    func alertmanagerAlerts(now: Timestamp) -> [JSONValue] {
        let end =
            switch content.state {
            case .firing: now + Self.alertLifetime
            case .resolved: time
            case .event: now + Self.eventLifetime
            }
        let alert = alertmanagerAlert(content.severity, endsAt: end)
        // Labels identify an alert, so the warning would keep firing beside the critical one.
        return content.isEscalation ? [alertmanagerAlert(.warning, endsAt: time), alert] : [alert]
    }

    private func alertmanagerAlert(_ severity: ClusterAlert.Severity, endsAt end: Timestamp) -> JSONValue {
        let labels = [
            "alertname": "Corbel\(content.name)", "severity": severity.rawValue.lowercased(), "namespace": namespace,
            "cluster": cluster, "update": content.updateName ?? "",
        ]
        let annotations = ["summary": content.message, "command": command ?? ""]
        return [
            "labels": JSONValue(labels.filter { !$0.value.isEmpty }),
            "annotations": JSONValue(annotations.filter { !$0.value.isEmpty }),
            "startsAt": .string((content.since ?? time).rfc3339), "endsAt": .string(end.rfc3339),
        ]
    }

    /// Returns an e-mail (RFC 5322). Only its body has text from a site, and that is encoded.
    func mail(from sender: String, to recipients: [String]) -> String {
        let paragraphs: [String?] = [
            content.message, content.since.map { "First seen at \($0.rfc3339)." }, command.map { "For details: \($0)" },
        ]
        let text = Array((paragraphs.compactMap { $0 }.joined(separator: "\r\n\r\n") + "\r\n").utf8)
        let body = stride(from: 0, to: text.count, by: 57).map { Base64.encode(Array(text[$0...].prefix(57))) }
        let headers = [
            "From: \(sender)", "To: \(recipients.joined(separator: ",\r\n "))", "Subject: \(title)",
            "Date: \(Self.mailDate(time))", "Message-ID: <\(id)@corbel.invalid>", "Auto-Submitted: auto-generated",
            "MIME-Version: 1.0", "Content-Type: text/plain; charset=utf-8", "Content-Transfer-Encoding: base64",
        ]
        return (headers + [""] + body + [""]).joined(separator: "\r\n")
    }

    private static func mailDate(_ time: Timestamp) -> String {
        let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        let parts = time.rfc3339.split { "-TZ".contains($0) }
        return "\(parts[2]) \(months[(Int(parts[1]) ?? 1) - 1]) \(parts[0]) \(parts[3]) +0000"
    }
}
