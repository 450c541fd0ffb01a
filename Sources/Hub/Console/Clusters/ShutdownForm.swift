import CorbelAPI
import Effects
import HTML
import HostRegistration
import Operations
import Reports
import ResourceClient
import WebUI

/// Shows what the shutdown of a site does, and requests it once the user has typed the cluster's name.
enum ShutdownForm {
    static func page(_ context: PageContext) async throws -> any Page {
        let cluster = try await context.read(EdgeCluster.self)
        let back = ConsolePath.cluster(cluster)
        return BasicPage("Shut down \(cluster.name)", section: .fleet, breadcrumbs: [PageLink(to: cluster)]) {
            context.form.render(submit: "Shut down the site", style: .danger, cancel: back, showsYAML: false) {
                context.form.shutdownFields(of: cluster.name)
            }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let cluster = try await context.read(EdgeCluster.self)
        let shutdown = try context.form.shutdown(of: cluster.name, now: context.now)
        let host = try await context.client.shutdownHost(of: cluster)
        let request = HostRequest.shutdown(
            shutdown, endingBoot: try host.bootToEnd(), id: context.services.random.uuid())
        let notice = "All hosts of \(cluster.name) are off within \(shutdown.timeout.goNotation)."
        return Submission(
            [.patch(host.key, request.patch)], then: .redirect(ConsolePath.cluster(cluster), notice: notice))
    }
}
