import CorbelAPI
import Effects
import HTML
import HubSync
import KubeClient
import Operations
import Revisions
import WebUI

/// The services of a host and what fills its disk, as its agent sees them now. It works while Kubernetes is down.
enum HostDiagnosisPage {
    static func page(_ context: PageContext) async throws -> any Page {
        let frame = try await HostFrame(context)
        let cluster = try await context.cluster(of: frame.host)
        let findings = (cluster?.lastKnownHealth?.findings ?? []).filter {
            $0.subject?.key == EdgeHost.key(name: frame.host.name)
        }
        var content = HTML.notice("You need the role `edit` to see the services and the disk of a host.")
        do {
            if frame.mayDiagnose {
                let bytes = try await response(of: "diagnosis", frame.host, context)
                guard let json = try? JSONValue(parsing: bytes) else {
                    throw StatusError(.serviceUnavailable, "its response was interrupted")
                }
                let diagnosis = HostDiagnosis(json: json)
                content = HTML.stack { HTML([services(diagnosis, frame), disk(diagnosis, frame)]) }
            }
        } catch let error as StatusError where error.isTransient {
            content = .notice(error.message.asSentence, .warning, title: "The host cannot be asked now")
        }
        return frame.tab(isLive: false) {
            HTML(findings.map { HTML.notice($0.message.asSentence, .warning) } + [content])
        }
    }

    static func start(_ context: PageContext) async throws -> Outcome {
        let (host, unit) = (try await context.read(EdgeHost.self), context.form["unit"])
        let failure = try await response(of: "start", host, context, [("unit", unit)])
        guard failure.isEmpty else { throw StatusError(.conflict, String(repairing: failure.prefix(1000))) }
        return .redirect(ConsolePath.host(host, page: "diagnosis"), notice: "\(unit) has been started.")
    }

    /// Returns all that a service of a host's agent sends.
    static func response(
        of service: String, _ host: EdgeHost, _ context: PageContext, _ parameters: [(name: String, value: String)] = []
    ) async throws -> [UInt8] {
        let client = KubeClient(server: PageContext.baseURL, httpClient: context.http, registry: .hub)
        let connection = try await client.connect(
            .user, at: GatewayPath.host(host.key, service), parameters: parameters, id: context.services.random.uuid())
        return try await firstResult(of: [
            {
                var bytes: [UInt8] = []
                for try await chunk in connection.received where bytes.count < 1 << 20 { bytes += chunk }
                return bytes
            },
            {
                try await context.services.time.sleep(for: .seconds(45))
                throw StatusError(.timeout, "\(host.name) has not responded within 45s")
            },
        ])
    }

    private static func services(_ diagnosis: HostDiagnosis, _ frame: HostFrame) -> HTML {
        let rows = diagnosis.units.map { unit -> [HTML] in
            let log = PageQuery(path: frame.path(of: "logs")).setting("unit", to: unit.name).url
            let buttons = HTML.row {
                HTML.button("Log", link: log, style: .small)
                if unit.isStopped, frame.mayChange {
                    HTML.button(
                        "Start", post: frame.path(of: "diagnosis"), fields: [("unit", unit.name)], style: .small)
                }
            }
            let tone: Tone = unit.isStopped ? .danger : unit.state == "active" ? .success : .progress
            return [HTML(text: unit.name), .badge(unit.state == "inactive" ? "stopped" : unit.state, tone), buttons]
        }
        return .card("Services", subtitle: "Those of Kubernetes and the agent, and all that have failed.") {
            HTML.table(["Service", "State", ""], rows)
        }
    }

    private static func disk(_ diagnosis: HostDiagnosis, _ frame: HostFrame) -> HTML {
        let (used, size) = (max(diagnosis.diskBytes - diagnosis.freeBytes, 0), diagnosis.diskBytes)
        let rows = diagnosis.largest.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map {
            [HTML(text: ByteCount.text($1)), HTML.code($0)]
        }
        let shell =
            frame.mayOpenShell ? HTML.button("Open a shell", link: frame.path(of: "shell"), style: .small) : HTML()
        return .card("Disk", actions: shell) {
            HTML.meter(
                "In use", value: Double(used), of: Double(max(size, 1)),
                text: "\(ByteCount.text(used)) of \(ByteCount.text(size))")
            HTML.table(["Size", "Largest files and directories"], rows)
        }
    }
}
