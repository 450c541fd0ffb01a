import CorbelAPI
import HTML
import HubSync
import WebUI

/// The state of a local hub and its cluster, the way to both, and access to them.
struct ClusterPages: Sendable {
    static let path = "/host/cluster"

    let hub: any LocalHubControl

    var section: LocalSection {
        let path = Self.path
        let routes: [LocalRoute] = [
            LocalRoute(path: path, page: overview, action: "Start the hub", submit: start),
            bundlePage.route, definitionPage.route, CreationPage(hub: hub).route,
            LocalRoute(path: path + "/password", page: overview, action: "Get a console code", submit: consoleCode),
            LocalRoute(path: path + "/kubeconfig", page: overview, action: "Get a kubeconfig", submit: kubeconfig),
        ]
        return LocalSection(title: "Cluster", icon: .layers, routes: routes)
    }

    private var bundlePage: UploadPage {
        UploadPage(
            path: Self.path + "/bundle", title: "Upload a bundle",
            hint: "From `corbel bundle create`, signed with a key that this host trusts.",
            store: { try await hub.uploadBundle($0) })
    }

    private var definitionPage: UploadPage {
        UploadPage(
            path: Self.path + "/definition", title: "Upload a definition",
            hint: "One EdgeCluster and its Secrets, as YAML or JSON.", store: storeDefinition)
    }

    private func storeDefinition(_ chunk: UploadChunk) async throws -> Int64 {
        guard chunk.size <= UploadChunk.length else {
            throw FormError("The file has \(chunk.size) bytes, and a definition at most 1 MiB.", field: "file")
        }
        guard Int64(chunk.bytes.count) == chunk.size else { return 0 }
        try await hub.uploadDefinition(chunk.bytes)
        return chunk.size
    }

    // MARK: The overview

    private func overview(_ context: LocalContext) async throws -> LocalResponse {
        let status = hub.status
        var cards = [context.form.summary, status.role == nil ? firstStep : hubCard(status)]
        if status.role == nil, let job = status.restore {
            cards.insert(HTML.card("Restore") { HTML.lines([LocalStatus.Line("State", job.display)]) }, at: 1)
        }
        if status.isReady {
            cards.append(contentCard(status))
            cards.append(await clusterCard())
        }
        let refresh = HTML.button("Refresh", link: Self.path)
        return .page("Cluster", subtitle: "As of \(context.now.dateAndTime)", actions: refresh) { HTML(cards) }
    }

    private var firstStep: HTML {
        HTML.card("This host has no hub yet") {
            HTML.paragraph("Start the hub on one host of the site, and link the others to it.")
            HTML.row {
                HTML.button("Start the hub", post: Self.path, style: .primary)
                HTML.button("Link this host", link: LinkPages.linkPath)
                HTML.button("Restore a backup", link: BackupPages.restorePath)
            }
        }
    }

    private func hubCard(_ status: LocalHubStatus) -> HTML {
        let access = HTML([
            .button("Set the console's password", post: Self.path + "/password"),
            .button("Kubeconfig of the hub", post: Self.path + "/kubeconfig", icon: .download),
            BackupPages.keyButton,
        ])
        let places = status.hubs.joined(separator: ", ")
        let addresses = "On \(places)" + (status.clusterURL.map { ", and at \($0)" } ?? "")
        let hasLostHub = status.url == nil && status.role == .voter
        return HTML.card("Hub", subtitle: addresses) {
            HTML.lines([LocalStatus.Line("State", status.display)])
            HTML.row {
                // Unlike the virtual IP, this address works while Kubernetes is down.
                if let url = status.url { HTML.button("Open the console", link: url) }
                if status.isReady { access }
                if hasLostHub { HTML.button("Recover the hub", link: LinkPages.recoveryPath, style: .danger) }
            }
        }
    }

    private func contentCard(_ status: LocalHubStatus) -> HTML {
        HTML.card("Content", actions: .button(bundlePage.title, link: bundlePage.path, icon: .upload)) {
            if let job = status.bundle { HTML.lines([LocalStatus.Line("Import", job.display)]) }
            HTML.paragraph("A bundle brings profiles and images. The console lists them, and updates the cluster.")
        }
    }

    private func clusterCard() async -> HTML {
        var content = HTML.paragraph("This host is in no cluster, and has no definition of one.")
        do {
            if let cluster = try await hub.cluster() { return card(of: cluster) }
            if let definition = try await hub.definition() {
                content = HTML([
                    .paragraph("The definition of `\(definition.cluster.name)` is ready. Link its other hosts first."),
                    HTML.row { HTML.button("Create the cluster", link: CreationPage.path, style: .primary) },
                ])
            }
        } catch {
            content = HTML.notice("\(error)", .warning)
        }
        let upload = HTML.button(definitionPage.title, link: definitionPage.path, icon: .upload)
        return HTML.card("Definition", actions: upload) { content }
    }

    private func card(of cluster: EdgeCluster) -> HTML {
        let health = cluster.health ?? HealthStatus(level: .unknown, findings: [])
        let tones: [HealthStatus.Level: Tone] = [.green: .success, .yellow: .warning, .red: .danger]
        let badge = HTML.badge(health.level.label, tones[health.level] ?? .neutral)
        let profiles: [String] = cluster.profiles.map { "\($0.name) \($0.version)" }
        var notes: [String] = cluster.waits.map { "Waiting: \($0.message). Ends when: \($0.unblockedBy)" }
        for finding in health.findings { notes.append(finding.message) }
        let download = HTML.button(
            "Kubeconfig of the cluster", post: Self.path + "/kubeconfig", fields: [(name: "of", value: "cluster")],
            icon: .download)
        return HTML.card(cluster.name, actions: cluster.isAtSite ? download : HTML()) {
            HTML.facts {
                HTML.fact("Phase", cluster.phase.rawValue)
                HTML.fact("Health") { badge }
                HTML.fact("Ready hosts", "\(cluster.readyHosts) of \(cluster.desiredHosts)")
                HTML.fact("Profiles") { HTML.tags(profiles) }
            }
            if !notes.isEmpty { HTML.bullets(Array(notes.prefix(10))) }
        }
    }

    // MARK: Actions

    private func start(_ context: LocalContext) async throws -> LocalResponse {
        try await hub.startHub()
        return .redirect(Self.path, notice: "The hub starts, within a minute. Then download its recovery key.")
    }

    private func consoleCode(_ context: LocalContext) async throws -> LocalResponse {
        let code = try await hub.makeConsoleCode()
        let next = HTML.button("Open the console", link: (hub.status.url ?? "") + "/setup", style: .primary)
        return .code(code, "Console code", "Enter it in the console to set the password of `admin`.", next: next)
    }

    private func kubeconfig(_ context: LocalContext) async throws -> LocalResponse {
        let user = context.account.name
        if context.form["of"] == "cluster" {
            return .kubeconfig(try await hub.clusterKubeconfig(for: user), of: "cluster")
        }
        return .kubeconfig(try await hub.hubKubeconfig(for: user), of: "hub")
    }
}

extension LocalResponse {
    /// Returns the page that shows a code. The audit log gets only its expiry.
    static func code(_ code: OneTimeCode, _ title: String, _ usage: String, next: HTML) -> LocalResponse {
        let validity = "The code works once, until \(code.expires.dateAndTime)."
        var response = page(title, subtitle: validity) {
            HTML.card { HTML([.paragraph(usage), .codeBlock(code.text)]) }
            HTML.row { next }
        }
        response.notice = validity
        return response
    }
}
