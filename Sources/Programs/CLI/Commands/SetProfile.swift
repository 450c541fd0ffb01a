import ArgumentParser
import CorbelAPI
import KubeClient
import Planning
import Reports
import ResourceClient

/// `corbel profile set`.
struct SetProfile: TerminalCommand {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Set the version of a profile in many clusters at once.",
        discussion: """
            On a terminal, the command shows what changes in which clusters and asks for confirmation. With --yes, or \
            without a terminal, it does not ask. Clusters that do not use the profile are skipped. Running \
            clusters adopt the version once you have approved their updates.

            If clusters are applied from files, as with GitOps, change the version there instead: the next apply of \
            an old file restores the old version.

              corbel profile set base 1.1.0 --selector region=north
              corbel profile set base 1.1.0 shop-1 shop-2 --yes
            """)

    @OptionGroup var options: GlobalOptions

    @Argument(help: "The profile, as the clusters name it.", completion: .profiles)
    var profile: String

    @Argument(help: "The version, or latest to follow the newest one.")
    var version: String

    @Argument(help: "The clusters.", completion: .clusters)
    var names: [String] = []

    @Option(name: [.customShort("l"), .long], help: "Only clusters with these labels, such as region=north.")
    var selector: String?

    @Flag(help: "All clusters in the namespace that use the profile.")
    var all = false

    @Flag(help: "Change the clusters without asking for confirmation.")
    var yes = false

    func validate() throws {
        guard selector != "" else { throw ValidationError("--selector: must not be empty") }
        // Otherwise an unset shell variable would select all clusters.
        guard [!names.isEmpty, selector != nil, all].count(where: \.self) == 1 else {
            throw ValidationError("name the clusters, or select them with either --selector or --all")
        }
    }

    func run(in context: CommandContext) async throws -> Int32 {
        try await context.connected(options) { connection in
            let (client, namespace) = (connection.client, connection.namespace)
            let change = ProfileChange(profile: profile, version: version)
            try change.check(among: try await client.list(ClusterProfile.self, namespace: namespace), in: namespace)
            let selection = FleetSelection(
                client: client, namespace: namespace, names: names, selector: selector ?? "")
            let clusters = try await selection.clusters().filter { !$0.isDeleting }
            for line in change.preview(clusters) { context.progress.event(line) }
            if !yes, context.terminal.isInteractive, clusters.contains(where: { change.patch($0) != nil }) {
                guard try await context.confirm("Change these clusters?") else {
                    throw UserFacingError("nothing was changed")
                }
            }
            let report = try await apply(change, to: clusters, connection)
            context.terminal.writeResult(options.output.render(report.json, text: text(report, namespace)))
            for failed in report.failed { context.show(failed.failure) }
            return report.hasFailed ? 1 : 0
        }
    }

    private func apply(
        _ change: ProfileChange, to clusters: [EdgeCluster], _ connection: Connection
    ) async throws -> ApplyReport {
        var report = ApplyReport()
        for (index, cluster) in clusters.enumerated() {
            do {
                report.applied.append(try await change.apply(to: cluster, with: connection.client))
            } catch let error as StatusError {
                let problem = ConnectionDiagnosis.diagnose(error, server: connection.server)
                report.failed.append(
                    FailedObject(object: Unstructured(cluster), failure: UserFacingError(diagnosing: problem)))
                // The remaining clusters would fail in the same way.
                guard error.isTransient else { continue }
                report.failed += clusters.dropFirst(index + 1).map {
                    let skipped = UserFacingError("\($0.name) was not tried", hint: "run the command again")
                    return FailedObject(object: Unstructured($0), failure: skipped)
                }
                break
            }
        }
        return report
    }

    private func text(_ report: ApplyReport, _ namespace: String) -> String {
        let changed = report.applied.filter { $0.action != .unchanged }
        guard !changed.isEmpty else { return "no cluster was changed\n" }
        let clusters = all ? ["--all"] : names + (selector.map { ["--selector '\($0)'"] } ?? [])
        let fleet = (["corbel fleet start NAME"] + clusters).joined(separator: " ")
        let approval = changed.count == 1 && names.count == 1 ? "corbel approve \(names[0])" : fleet
        return changed.map { $0.line + "\n" }.joined() + """
            to continue, review and approve their updates:
                corbel plan -n \(namespace)
                \(approval) -n \(namespace)

            """
    }
}
