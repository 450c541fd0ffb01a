import APIMachinery
import CorbelAPI
import Reports
import Revisions

/// One host: its identity, what it runs, and whether it is approved.
struct HostPage: Page {
    let host: EdgeHost
    let now: Timestamp

    var title: String { host.name }
    var section: Section? { .hosts }

    var content: HTML {
        let standing = HostStanding(host)
        HTML("h1") {
            host.name
            HTML("small") { host.namespace }
            HTML.badge(standing.tone, standing.word)
        }
        if let since = standing.silentSince {
            HTML("p", .class("notice silent")) {
                "The host has been unreachable for \(HumanDuration.text(max(now - since, .zero))). "
                "Check its power, its network and its corbel-agent. The information below is from its last report."
            }
        }
        if host.state == .unapproved { approval }
        HTML("section") {
            HTML("h2") { "Details" }
            HTML("dl", .class("card")) {
                if let cluster = host.consumerCluster {
                    HTML.fact("Cluster") { HTML.link(ConsolePath.cluster(host.namespace, cluster), cluster) }
                }
                for (name, value) in facts { HTML.fact(name) { value } }
                if let condition = host.condition("Reachable"), let since = condition.lastTransitionTime {
                    HTML.fact(condition.status == .isTrue ? "Reachable since" : "Silent since") {
                        HTML.ago(since, now: now)
                    }
                }
            }
        }
    }

    private var facts: [(String, String)] {
        let (os, inventory) = (host.json["status", "os"], host.json["status", "inventory"])
        func bytes(_ field: String) -> String? { inventory?[field]?.intValue.map { ByteCount.text(Int64($0)) } }
        let all: [(String, String?)] = [
            ("System", os?["version"]?.stringValue), ("Booted from slot", os?["slot"]?.stringValue),
            ("Image", os?["digest"]?.stringValue), ("Address", host.address),
            ("Agent", host.json["status", "agentVersion"]?.stringValue),
            ("Processors", inventory?["processors"]?.intValue.map { String($0) }), ("Memory", bytes("memoryBytes")),
            ("Size of the other slot", bytes("slotBytes")), ("Space for an image", bytes("imageRoomBytes")),
            ("Certificate expires", host.certificateExpiry?.rfc3339),
        ]
        return all.compactMap { name, value in value.map { (name, $0) } }
    }

    /// Asks the operator to compare the host's key with the one that the machine shows, since any machine could have
    /// registered under this name.
    private var approval: HTML {
        let key = host.json["status", "publicKeyDigest"]?.stringValue
        return HTML("section", .class("card asks")) {
            HTML("h2") { "This host requires approval" }
            if let key {
                HTML("p") {
                    "Compare this key with the one on the machine's own console. If they differ, it is another machine."
                }
                HTML("p") { HTML("code") { key } }
                HTML.button("The keys match: approve", "\(ConsolePath.host(host))/approve", [("key", key)])
            } else {
                HTML("p") { "The host has not registered yet, so there is no key to compare." }
            }
        }
    }
}
