import ClusterControllers
import CorbelAPI
import HTML
import Reports
import Revisions
import WebUI

/// The first tab of a host: what it is, what it runs, and its conditions.
struct HostOverview {
    let frame: HostFrame
    /// Whether a cluster's profile sets the host's system. It does not for a spare.
    let isMember: Bool

    private var host: EdgeHost { frame.host }

    private var pairingCode: PairingCode? {
        (host.publicKeyDigest ?? host.signingRequestDigest).map { PairingCode(ofKey: $0) }
    }

    static func page(_ context: PageContext) async throws -> any Page {
        let frame = try await HostFrame(context)
        let isMember = try await context.cluster(of: frame.host)?.holdsInReserve(frame.host.name) == false
        let overview = HostOverview(frame: frame, isMember: isMember)
        return overview.frame.tab { overview.content }
    }

    /// Lists what a host has reported about its hardware.
    static func inventory(of host: EdgeHost) -> HTML {
        let inventory = host.inventory
        let all: [(name: String, value: String?)] = [
            ("Address", host.address), ("Processors", inventory.processors.map { "\($0)" }),
            ("Memory", inventory.memoryBytes.map(ByteCount.text)),
            ("Data encryption", inventory.encryption?.rawValue),
            ("Size of a slot", inventory.slotBytes.map(ByteCount.text)),
            ("Space for downloads", inventory.imageRoomBytes.map(ByteCount.text)),
            ("Agent", host.agentVersion.map { $0 + (host.agentImage == nil ? "" : ", from an agent image") }),
            ("BMC", host.bmc?.address),
        ]
        let facts = all.compactMap { fact in fact.value.map { HTML.fact(fact.name, $0) } }
        return facts.isEmpty ? .paragraph("The host has not reported its inventory yet.") : .facts { HTML(facts) }
    }

    @HTMLBuilder private var content: HTML {
        registrationNotice
        HTML.columns {
            HTML.card("Inventory") { Self.inventory(of: host) }
            HTML.card("Identity", actions: frame.editButton("Edit labels", page: "labels")) { identity }
        }
        HTML.card("OS image", actions: systemButton) {
            HTML.stack {
                HostSlotCards(host: host).html
                system
            }
        }
        HTML.card("Conditions") { conditions }
    }

    private var systemButton: HTML { isMember ? HTML() : frame.editButton("Set OS image", page: "system") }

    private var registrationNotice: HTML {
        if host.state == .unapproved, let code = pairingCode {
            return PairingPage.approval(of: host.key, code, mayApprove: frame.mayChange)
        }
        if host.state == .unapproved {
            let text = "Start the machine. When it has reached the hub, compare its pairing code here and approve it."
            return .notice(text, .attention, title: "The machine has not contacted the hub yet")
        }
        guard !host.hasRegistered, host.bootID == nil, !host.isRevoked else { return HTML() }
        let text = "A running machine registers within about a minute. If it does not, its screen shows the reason."
        return .notice(text, .progress, title: "The host is approved, but has not registered")
    }

    private var identity: HTML {
        let cluster = host.consumerCluster.map { HTML.link(ConsolePath.cluster(host.namespace, $0), $0) }
        let labels = host.labels.isEmpty ? nil : HTML.tags(LabelLines.lines(of: host.labels))
        let all: [(name: String, value: HTML?)] = [
            ("Cluster", cluster), ("Labels", labels), ("Pairing code", pairingCode.map { HTML.code($0.description) }),
            ("Registration token", host.registrationToken.map(HTML.code)),
            ("Certificate expires", host.certificateExpiry.map { HTML(text: $0.dateAndTime) }),
            ("Added", HTML.ago(host.creationTimestamp, now: frame.now)),
        ]
        return .facts { HTML(all.map { fact in HTML.fact(fact.name) { fact.value ?? HTML.dash } }) }
    }

    /// Says what decides the host's system, and how far an installation is.
    private var system: HTML {
        guard let system = host.system, let condition = host.condition(.upToDate) else {
            let source = host.consumerCluster.map { "The profile of `\($0)` sets the OS image of its members." }
            return .detail(source ?? "No OS image is set: the host keeps this one until it joins a cluster.")
        }
        let state = condition.message.isEmpty ? condition.reason.rawValue : condition.message
        switch condition.status {
        case .isTrue: return .detail("The host runs `\(system.title)`, which is set for it.")
        case .isFalse: return .notice(state, .danger, title: "The host does not run \(system.title)")
        case .unknown: return .notice(state, .progress, title: "Installing \(system.title)") { progress }
        }
    }

    private var progress: HTML {
        guard let task = host.taskStatus, task.id == host.assignedTask?.id, let percent = task.progress else {
            return HTML()
        }
        return .progress(task.phase.rawValue, done: percent, of: 100, text: "\(percent) %")
    }

    private var conditions: HTML {
        let rows = host.conditions.map { condition -> [HTML] in
            let since = HTML.ago(condition.lastTransitionTime, now: frame.now)
            return [
                HTML(text: condition.type.rawValue), .badge(condition.status.rawValue, Self.tone(of: condition)),
                HTML([HTML(text: condition.reason.rawValue), .detail(condition.message)]), since,
            ]
        }
        guard !rows.isEmpty else { return .paragraph("A host has conditions once it is approved.") }
        return .table(["Condition", "Status", "Reason", "Last change"], rows)
    }

    /// An unreachable host is neither healthy nor failed.
    private static func tone(of condition: Condition) -> Tone {
        if condition.status == .isTrue { return .success }
        return condition.status == .unknown || condition.type == .reachable ? .neutral : .danger
    }
}
