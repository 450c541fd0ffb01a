import APIMachinery
import CorbelAPI
import HTML
import Reports
import Revisions

/// One host: its identity, what it runs, and whether it is approved.
struct HostPage: Page {
    let host: EdgeHost
    let now: Timestamp

    var title: String { host.name }
    var section: Section? { .hosts }

    var content: HTML {
        HTML("h1") {
            host.name
            HTML("small") { host.namespace }
            DisplayStatus(host).badge
        }
        if let since = host.outageStart {
            HTML("p", .class("notice neutral")) {
                "The host has been unreachable for \(HumanDuration.text(max(now - since, .zero))). "
                "Check its power, its network and its corbel-agent. The information below is from its last report."
            }
        }
        if host.state == .unapproved { approval }
        HTML("section") {
            HTML("h2") { "Details" }
            HTML("dl", .class("card")) {
                if let cluster = host.consumerCluster {
                    HTML.definition("Cluster") { HTML.link(ConsolePath.cluster(host.namespace, cluster), cluster) }
                }
                for (name, value) in Self.details(of: host) { HTML.definition(name) { value } }
                if let condition = host.condition(.reachable), let since = condition.lastTransitionTime {
                    HTML.definition(condition.status == .isTrue ? "Reachable since" : "Unreachable since") {
                        HTML.ago(since, now: now)
                    }
                }
            }
        }
    }

    /// Returns what a host has reported about itself, as names and values.
    static func details(of host: EdgeHost) -> [(String, String)] {
        let (os, inventory) = (host.os, host.inventory)
        func size(_ bytes: Int64?) -> String? { bytes.map { ByteCount.text($0) } }
        let all: [(String, String?)] = [
            ("System", os.version), ("Booted from slot", os.slot?.rawValue), ("Image", os.digest),
            ("Address", host.address),
            ("Agent", host.agentVersion), ("Processors", inventory.processors.map { String($0) }),
            ("Memory", size(inventory.memoryBytes)), ("Size of the other slot", size(inventory.slotBytes)),
            ("Space for an image", size(inventory.imageRoomBytes)),
            ("Certificate expires", host.certificateExpiry?.rfc3339),
        ]
        return all.compactMap { name, value in value.map { (name, $0) } }
    }

    /// Prompts the operator to compare the host's key with the one that the machine shows, since any machine could have
    /// registered under this name.
    private var approval: HTML {
        let key = host.publicKeyDigest
        return HTML("section", .class("card attention")) {
            HTML("h2") { "This host requires approval" }
            if let key {
                HTML("p") {
                    "Compare this code with the one on the machine's screen. If they differ, it is another machine."
                }
                HTML("p") { HTML("code") { PairingCode(ofKey: key).description } }
                HTML.button("The codes match: approve", "\(ConsolePath.host(host))/approve", [("key", key)])
            } else {
                HTML("p") { "The host has not registered yet, so there is no code to compare." }
            }
        }
    }
}
