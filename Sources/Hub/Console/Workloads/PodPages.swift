import CorbelAPI
import HTML
import Operations
import Reports
import WebUI

/// The containers of a pod, their logs, and a shell in one of them.
enum PodPages {
    /// Creates the cards of a pod's page. They have the end of the log of the first container that fails.
    static func overview(of pod: Pod, in tree: WorkloadTree, _ frame: WorkloadFrame) async -> HTML {
        let rows = pod.containerStatuses.map { container -> [HTML] in
            let name = HTML([
                HTML(text: container["name"]?.stringValue ?? ""), .detail(container["image"]?.stringValue ?? ""),
            ])
            return [
                name, WorkloadState(container: container).html,
                HTML(text: "\(container["restartCount"]?.intValue ?? 0)"),
            ]
        }
        let end = await endOfLog(of: failingContainer(of: pod), in: pod, frame)
        let owner = tree.roots.first { root in
            root.uid != pod.uid && tree.rows(from: [root]).contains { $0.object.uid == pod.uid }
        }
        let findings = (frame.cluster.lastKnownHealth?.findings ?? []).filter { $0.subject?.key == pod.key }
        let update = frame.details.updates.first { [.progressing, .paused, .halted].contains($0.phase) }
        let edit = ConsolePath.cluster(frame.cluster, page: "layers", "edit")
        return HTML.stack {
            for finding in findings {
                HTML.notice(finding.message.asSentence, .warning) {
                    HTML.row {
                        if let update {
                            HTML.button("Show the update", link: ConsolePath.update(update), style: .small)
                            if frame.details.mayRevert, update.toRevision == frame.cluster.latestRevision {
                                HTML.button("Revert", link: ConsolePath.update(update) + "/revert", style: .small)
                            }
                        }
                        if frame.details.mayEdit { HTML.button("Change profiles", link: edit, style: .small) }
                    }
                }
            }
            HTML.card("Containers") {
                rows.isEmpty
                    ? WorkloadState(of: Unstructured(pod)).html : HTML.table(["Container", "State", "Restarts"], rows)
            }
            end
            HTML.card("Pod") {
                HTML.facts {
                    HTML.fact("Belongs to") { owner.map { frame.link(to: $0.key) } ?? .dash }
                    HTML.fact("Host") { frame.host(pod.nodeName) }
                    HTML.fact("Address", pod.status["podIP"]?.stringValue ?? "")
                    HTML.fact("Created") { HTML.ago(pod.creationTimestamp, now: frame.details.now) }
                }
            }
        }
    }

    private static func failingContainer(of pod: Pod) -> JSONValue? {
        pod.containerStatuses.first { $0["ready"] != true && $0["state", "terminated", "exitCode"] != 0 }
    }

    private static func endOfLog(of container: JSONValue?, in pod: Pod, _ frame: WorkloadFrame) async -> HTML {
        guard let container, let name = container["name"]?.stringValue else { return HTML() }
        // While a container waits for its next start, its current log is that of the run that has crashed.
        let isPrevious = container["lastState", "terminated"] != nil && container["state", "running"] != nil
        let query = [("container", name), ("previous", "\(isPrevious)"), ("tailLines", "20"), ("limitBytes", "16384")]
        let path = WorkloadKind.pod.path(in: pod.namespace, name: pod.name) + "/log"
        // A container that has never started has no log.
        guard let log = try? await frame.site.read(path, query), !log.isEmpty else { return HTML() }
        return .card("The last lines of \(name)") { HTML.codeBlock(String(repairing: log.prefix(16384))) }
    }

    static func log(_ context: PageContext) async throws -> any Page {
        try await page("Log of", context) { key, cluster, containers in
            let (query, isPrevious) = (context.query, context.query["run"] == "previous")
            let parameters = [
                ("container", query["container"] ?? containers.first ?? ""),
                (isPrevious ? "previous" : "follow", "true"),
                ("tailLines", "2000"), ("timestamps", "true"),
            ]
            let runs = [Choice("", "Current run"), Choice("previous", "Previous run")]
            return HTML.stack {
                HTML.filterBar(query, search: "Filter lines") {
                    HTML([
                        .choice(query, "container", "Container", containers.map { Choice($0) }),
                        .choice(query, "run", "Run", runs),
                    ])
                }
                StreamView.log(GatewayPath.pod(key, "log", in: cluster), parameters)
            }
        }
    }

    static func shell(_ context: PageContext) async throws -> any Page {
        var page = try await page("Shell in", context) { key, cluster, containers in
            let container = context.query["container"] ?? containers.first ?? ""
            let links = containers.map { PageLink($0, context.query.setting("container", to: $0).url) }
            return HTML.stack {
                if links.count > 1 {
                    HTML.tabs(
                        links, current: context.query.setting("container", to: container).url, label: "Containers")
                }
                HTML.paragraph("The container's image needs `sh`. The audit log records that you open the shell.")
                StreamView.terminal(GatewayPath.pod(key, "exec", in: cluster), [("container", container)])
            }
        }
        page.isInteractive = true
        return page
    }

    /// - Parameter content: Gets the containers, of which the first is the default: one that fails, if there is any.
    private static func page(
        _ title: String, _ context: PageContext,
        content: (_ pod: ObjectKey, _ cluster: ObjectKey, _ containers: [String]) -> HTML
    ) async throws -> BasicPage {
        let frame = try await WorkloadFrame(context)
        let key = Pod.key(namespace: context.parameter("namespace"), name: context.parameter("object"))
        let html = try await frame.fromSite {
            guard
                let pod = try await frame.site.list(
                    .pod, in: key.namespace, [("fieldSelector", "metadata.name=\(key.name)")]
                ).first
            else { throw StatusError(.notFound, "the site no longer has the pod \(key.namespace)/\(key.name)") }
            let containers = ["containers", "initContainers"].flatMap { pod.spec[$0]?.arrayValue ?? [] }
            let names = containers.compactMap { $0["name"]?.stringValue }
            let failing = failingContainer(of: Pod(pod))?["name"]?.stringValue
            return content(key, frame.cluster.key, names.filter { $0 == failing } + names.filter { $0 != failing })
        }
        var page = frame.page("\(title) \(key.name)", within: key.namespace, content: html)
        page.actions = .button(
            "Back to the pod", link: ConsolePath.workload(key, of: frame.cluster) ?? "/", icon: .back)
        return page
    }
}
