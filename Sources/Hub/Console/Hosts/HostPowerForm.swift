import CorbelAPI
import Effects
import HTML
import HubSync
import WebUI

/// Switches a server on or off through its BMC, as `corbel host power` does.
enum HostPowerForm {
    private static let actions = [
        Choice("status", "Show the power state"), Choice("on", "Power on"),
        Choice("shutdown", "Shut down", detail: "Asks the operating system."),
        Choice("off", "Power off", detail: "Cuts the power at once."),
        Choice("cycle", "Power cycle", detail: "For a server that hangs."),
    ]

    static func page(_ context: PageContext) async throws -> any Page {
        let frame = try await HostFrame(context)
        let form = context.form
        return frame.form("Power of \(frame.host.name)") {
            HTML.notice(
                "Another host of the site sends the request to the BMC. A running member of a cluster has to be in "
                    + "maintenance first. To have it drained for you, restart it or shut it down from its page.")
            form.render(submit: "Send", cancel: frame.path, showsYAML: false) {
                HTML.card {
                    form.radios("action", "Action", actions, value: "status")
                    form.text("via", "Sent by the host", hint: "By default, another control-plane host of its cluster.")
                    form.checkbox("force", "Force it", hint: DisruptionRequest.forceWarning)
                }
            }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let host = try await context.read(EdgeHost.self)
        let form = context.form
        guard actions.contains(where: { $0.value == form["action"] }) else {
            throw FormError("Choose an action.", field: "action")
        }
        let parameters = [("action", form["action"]), ("via", form["via"]), ("force", "\(form.isChecked("force"))")]
        return Submission([]) { _ in
            let bytes = try await HostDiagnosisPage.response(of: "power", host, context, parameters)
            let line = try? JSONValue(parsing: bytes)
            guard let state = line?["power"]?.stringValue else {
                throw FormError((line?["error"]?.stringValue ?? "the BMC has not responded").asSentence)
            }
            return .redirect(ConsolePath.host(host), notice: "\(host.name) is \(state).")
        }
    }
}
