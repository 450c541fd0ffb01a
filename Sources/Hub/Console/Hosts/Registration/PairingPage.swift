import CorbelAPI
import HTML
import Operations
import Planning
import Reports
import ResourceClient
import WebUI

/// The page that the QR code on a machine's screen opens. It approves the key of that code, and no other.
struct PairingPage: Page {
    let section: Section? = .hosts
    let isLive = true

    private let key: ObjectKey
    private let code: PairingCode
    /// The EdgeHost, if there is one.
    private let host: EdgeHost?
    private let mayApprove: Bool

    init(_ context: PageContext) async throws {
        let (key, code) = try Self.subject(context)
        let host = try await context.client.find(EdgeHost.self, namespace: key.namespace, name: key.name)
        self.key = key
        self.code = code
        self.host = host
        mayApprove =
            host == nil
            ? await context.may("create", EdgeHost.self, in: key.namespace)
            : await context.may("patch", EdgeHost.self, in: key.namespace, name: key.name)
    }

    static func approve(_ context: PageContext) async throws -> Outcome {
        let (key, code) = try subject(context)
        _ = try await context.client.approveHost(key, try HostApproval(code: code.digits), by: PageContext.fieldManager)
        return .redirect(ConsolePath.pairing(key, code))
    }

    /// Asks the user to compare a code with the machine's, since any machine could have registered under its name.
    static func approval(of key: ObjectKey, _ code: PairingCode, mayApprove: Bool) -> HTML {
        let advice = "Approve it only if this code is on the screen of a machine that you know."
        let action =
            mayApprove
            ? HTML.button("The codes match: approve", post: ConsolePath.pairing(key, code), style: .primary)
            : HTML.muted("You need the role edit in this project to approve it.")
        return .card("This host requires approval", subtitle: advice, tone: .attention) {
            HTML.stack {
                HTML("p", .class("pairing-code")) { code.description }
                HTML.row { action }
            }
        }
    }

    private static func subject(_ context: PageContext) throws -> (ObjectKey, PairingCode) {
        guard let code = PairingCode(context.parameter("code")) else { throw StatusError.noSuchPage }
        return (EdgeHost.key(namespace: context.parameter("project"), name: context.parameter("name")), code)
    }

    var title: String { key.name }
    var subtitle: String { "Project \(TenantName.shortName(key.namespace))" }

    var content: HTML {
        if let refusal {
            HTML.notice(refusal, .danger)
        } else {
            state
            HTML.card("Inventory") { HostOverview.inventory(of: host ?? EdgeHost(json: [:])) }
        }
    }

    private var refusal: String? {
        if host?.isRevoked == true { return "This host is revoked." }
        guard let digest = host?.publicKeyDigest, !code.matches(digest) else { return nil }
        return "Another machine has registered under this name, with the pairing code \(PairingCode(ofKey: digest)). "
            + "If that machine is not yours, delete the host, and scan the code again."
    }

    private var state: HTML {
        guard let host, host.isApproved, host.hasRegistered || host.signingRequestDigest.map(code.matches) == true
        else {
            return Self.approval(of: key, code, mayApprove: mayApprove)
        }
        let link = HTML.link(ConsolePath.host(host), "Open the host")
        return host.hasRegistered
            ? HTML.notice("The host is approved, and has registered.", .success) { link }
            : HTML.notice("The host is approved. It registers within about a minute.", .progress) { link }
    }
}
