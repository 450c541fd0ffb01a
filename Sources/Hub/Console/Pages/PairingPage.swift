import CorbelAPI
import HTML

/// The page that the QR code on a machine's screen opens. It approves the key of that code, and no other.
struct PairingPage: Page {
    let key: ObjectKey
    let code: PairingCode
    /// The EdgeHost, if there is one.
    let host: EdgeHost?

    var title: String { key.name }
    var section: Section? { .hosts }

    var content: HTML {
        HTML("h1") {
            key.name
            HTML("small") { key.namespace }
        }
        if let host, host.isRevoked {
            HTML("p", .class("notice danger")) { "This host is revoked." }
        } else if let digest = host?.publicKeyDigest, !code.matches(digest) {
            HTML("p", .class("notice danger")) {
                "Another machine has registered under this name, with the pairing code \(PairingCode(ofKey: digest)). "
                "If that machine is not yours, delete the EdgeHost, and scan the code again."
            }
        } else {
            if let host, host.publicKeyDigest != nil {
                HTML("dl", .class("card")) {
                    for (name, value) in HostPage.details(of: host) { HTML.definition(name) { value } }
                }
            }
            approval
        }
    }

    @HTMLBuilder private var approval: HTML {
        if let host, host.isApproved, host.certificateExpiry != nil {
            HTML("p", .class("notice neutral")) { "The host is approved, and has registered." }
        } else if let host, host.isApproved, host.signingRequestDigest.map(code.matches) == true {
            HTML("p", .class("notice neutral")) { "The host is approved. It registers within about a minute." }
        } else {
            HTML("section", .class("card attention")) {
                HTML("h2") { "This host requires approval" }
                HTML("p") { "Approve it only if this code is on the screen of a machine that you know." }
                HTML("p") { HTML("code") { code.description } }
                if host?.publicKeyDigest == nil {
                    HTML("p") { "It has not reported its inventory to this project yet." }
                }
                HTML.button("The codes match: approve", ConsolePath.pairing(key, code) + "/approve")
            }
        }
    }
}
