import Components
import CorbelAPI
import Logging
import SiteServices

/// Restarts the host, or switches it off, once its site has granted a user's request.
struct PowerController: Component {
    let name = "power requests"
    let interval: Duration? = nil
    let power: HostPower
    let link: MachineLink
    let bootID: String
    /// Responds to the hub's request with an ID.
    let respond: @Sendable (_ text: String, _ id: String) async throws -> Void
    let logger: Logger

    var inputs: [Input] { [Input(link.observed) { $0?.ownDisruption }] }

    func reconcile() async throws {
        guard let request = await link.machine?.ownDisruption, request.bootID == bootID else { return }
        let id = String(request.requester.trimmingPrefix(DisruptionRequest.userPrefix))
        // The cluster's status has the failure too, and the request may not have come from the hub.
        if request.phase == .failed { try? await respond(request.message, id) }
        guard request.phase == .granted else { return }
        try await power.checkDowntime()
        guard let machine = await link.machine, machine.ownDisruption == request else { return }
        try await link.claim(machine)
        logger.notice("going down at a user's request", metadata: ["request": "\(request.summary)"])
        try await power.goDown(staysOff: request.reason == .powerOff) { try await respond("", id) }
    }
}
