import CorbelAPI
import HTML
import HubSync
import Reports
import Revisions
import WebUI

/// The pods and the busiest processes of a host, with what they use now.
enum HostUsagePage {
    static func page(_ context: PageContext) async throws -> any Page {
        let frame = try await HostFrame(context)
        let cluster = try await context.cluster(of: frame.host)
        async let measured = measure(frame, context)
        async let listed = pods(on: frame.host, of: cluster, context)
        let ((usage, usageNotice), (pods, podNotice)) = try await (measured, listed)
        // A static pod runs under another UID than its mirror has.
        let byUID = Dictionary(pods.map { ($0.annotation("kubernetes.io/config.mirror") ?? $0.uid, $0) }) { $1 }
        let link = { (pod: Pod?) -> HTML in
            guard let pod, let cluster, let path = ConsolePath.workload(pod.key, of: cluster) else { return .dash }
            return HTML([.link(path, pod.name), .detail(pod.namespace)])
        }
        let processes = usage.processes.prefix(50).map { process -> [HTML] in
            let name = HTML([HTML(text: String(process.name.prefix(100))), .detail("PID \(process.id ?? 0)")])
            return [name] + cells(process) + [link(process.pod.flatMap { byUID[$0] })]
        }
        let sums = Dictionary(usage.pods.map { ($0.pod ?? "", $0) }) { $1 }
        let rows = byUID.sorted {
            (sums[$1.key]?.millicores ?? -1, $0.value.key) < (sums[$0.key]?.millicores ?? -1, $1.value.key)
        }
        .map { [link($1)] + cells(sums[$0]) + [WorkloadState(of: Unstructured($1)).status.badge] }
        let again = HTML.button("Measure again", link: frame.path(of: "usage"), style: .small, icon: .restart)
        return frame.tab(isLive: false) {
            HTML.card("Busiest processes", subtitle: "Measured for one second. 1000m is one processor.", actions: again)
            {
                HTML([usageNotice, .table(["Process", "CPU", "Memory", "Pod"], processes)])
            }
            HTML.card("Pods") { HTML([podNotice, .table(["Pod", "CPU", "Memory", "State"], rows)]) }
        }
    }

    private static func cells(_ usage: HostProcesses.Usage?) -> [HTML] {
        guard let usage else { return [.dash, .dash] }
        let bytes = Int64(min(max(usage.kibibytes, 0), 1 << 40)) << 10
        return [HTML(text: "\(usage.millicores)m"), HTML(text: ByteCount.text(bytes))]
    }

    private static func measure(_ frame: HostFrame, _ context: PageContext) async throws -> (HostProcesses, HTML) {
        guard frame.mayDiagnose else { return (HostProcesses(), .notice("You need the role `edit` to see processes.")) }
        do {
            let bytes = try await HostDiagnosisPage.response(of: "processes", frame.host, context)
            guard let json = try? JSONValue(parsing: bytes) else {
                throw StatusError(.serviceUnavailable, "its response was interrupted")
            }
            return (HostProcesses(json: json), HTML())
        } catch let error as StatusError where error.isTransient {
            return (HostProcesses(), .notice(error.message.asSentence, .warning, title: "The host does not respond"))
        }
    }

    private static func pods(
        on host: EdgeHost, of cluster: EdgeCluster?, _ context: PageContext
    ) async throws -> ([Pod], HTML) {
        guard let cluster, cluster.isAtSite else { return ([], .paragraph("The host is not in a running cluster.")) }
        let site = SiteClient(of: cluster, context)
        do {
            let pods = try await site.list(.pod, [("fieldSelector", "spec.nodeName=\(host.name)")])
            return (pods.map { Pod($0) }.filter { !$0.isFinished }, site.notices)
        } catch let error as StatusError where error.isTransient || error.reason == .forbidden {
            return ([], .notice(error.message.asSentence, .warning, title: "The pods cannot be listed"))
        }
    }
}
