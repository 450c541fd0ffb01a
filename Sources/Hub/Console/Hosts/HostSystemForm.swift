import ClusterControllers
import CorbelAPI
import HTML
import Reports
import WebUI

/// Sets `spec.os` of a host that is not a member of a cluster.
enum HostSystemForm {
    private static let consequence =
        "The host downloads the OS image into its other slot and reboots. It keeps the new OS image once that has a "
        + "network and reaches the hub, and otherwise returns to the current one."

    static func page(_ context: PageContext) async throws -> any Page {
        let frame = try await HostFrame(context)
        let host = frame.host
        let cluster = try await context.cluster(of: host)
        let systems = try await systems(in: host.namespace, context)
        return frame.form("Set the OS image") {
            if let cluster, !cluster.holdsInReserve(host.name) {
                memberNotice(cluster)
            } else if systems.isEmpty, host.system == nil {
                HTML.emptyState("No OS image to install", "Build one with `corbel image build`.", icon: .pack)
            } else {
                HTML.notice(consequence)
                form(context.form, frame, systems)
            }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let (host, form) = (try await context.read(EdgeHost.self), context.form)
        let parts = form["system"].split(separator: ":", maxSplits: 1).map(String.init)
        guard parts.count == 2 else {
            let removal = Write.patch(host.key, ["spec": ["os": .null]])
            return Submission([removal], then: .redirect(ConsolePath.host(host), notice: "No OS image is set."))
        }
        guard let timeout = Duration(goNotation: form["timeout"]) else {
            throw FormError("Write a duration such as `10m` or `1h30m`.", field: "timeout")
        }
        let patch = host.patch(
            installing: parts[0], version: parts[1], validateTimeout: timeout, isRetry: form.isChecked("retry"))
        let notice = "\(host.name) will run \(form["system"])."
        return Submission([.patch(host.key, patch)], then: .redirect(ConsolePath.host(host), notice: notice))
    }

    private static func systems(in project: String, _ context: PageContext) async throws -> [Choice] {
        let packs = try await context.list(
            Pack.self, in: project, fields: "spec.layer=\(LayerType.os.rawValue)", limit: 200)
        return packs.map { Choice("\($0.packName):\($0.version)") }
    }

    private static func memberNotice(_ cluster: EdgeCluster) -> HTML {
        let text =
            "Its profile sets the OS image of its members. Change that, or remove the host from its pool."
            + " A removed host loses its local volumes."
        return .emptyState("The host belongs to \(cluster.name)", text, icon: .cluster) {
            HTML.button("Open the cluster", link: ConsolePath.cluster(cluster))
        }
    }

    private static func form(_ form: FormState, _ frame: HostFrame, _ systems: [Choice]) -> HTML {
        let current = frame.host.system
        var fields = [
            form.select(
                "system", "OS image", [Choice("", "None: keep what the host runs")] + systems,
                value: current?.title ?? "", path: "spec.os"),
            form.text(
                "timeout", "Time to become healthy",
                value: (current?.validateTimeout ?? Defaults.validateTimeout).goNotation,
                hint: "From `1m` to `24h`.", isRequired: true),
        ]
        if frame.host.condition(.upToDate)?.status == .isFalse {
            fields.append(form.checkbox("retry", "Try again, even with an image that has failed on this host"))
        }
        return form.render(submit: "Save", cancel: frame.path) { HTML.card { HTML(fields) } }
    }
}
