import APIMachinery
import ClusterControllers
import CorbelAPI
import HTML
import Reports
import WebUI

/// The workloads of a site, by layer and by namespace.
enum TreePages {
    /// The most namespaces that the page of a layer reads.
    private static let namespaceLimit = 6

    static func overview(_ context: PageContext) async throws -> any Page {
        let frame = try await WorkloadFrame(context)
        let cluster = frame.cluster
        let namespaces = try await frame.fromSite {
            let rows = try await frame.site.list(.namespace).map { namespace -> [HTML] in
                let link = HTML.link(ConsolePath.workloads(of: cluster, "namespaces", namespace.name), namespace.name)
                return [link, .ago(namespace.creationTimestamp, now: context.now)]
            }
            return .table(["Namespace", "Created"], rows)
        }
        let layers = (cluster.layers ?? []).map { layer -> [HTML] in
            let state = HTML.badge(layer.isReady ? "Ready" : "Not ready", layer.isReady ? .success : .warning)
            return [
                .link(ConsolePath.workloads(of: cluster, "layers", layer.name), layer.name),
                HTML([state, .detail(layer.message ?? "")]),
            ]
        }
        let problems = (cluster.lastKnownHealth?.findings ?? []).filter { $0.reason?.check == .podStatus }
        return try await frame.tab {
            HTML.stack {
                if !problems.isEmpty {
                    HTML.card("Failing pods", tone: .warning) { Causes.table(of: problems, in: cluster) }
                }
                frame.reportedWorkloads(in: cluster.layers ?? [])
                HTML.columns {
                    HTML.card("Layers") { HTML.table(["Layer", "State"], layers) }
                    HTML.card("Namespaces") { namespaces }
                }
            }
        }
    }

    static func namespace(_ context: PageContext) async throws -> any Page {
        let (frame, name) = (try await WorkloadFrame(context), context.parameter("namespace"))
        let content = try await frame.fromSite {
            let (objects, events) = try await frame.site.workloads(in: name)
            let tree = WorkloadTree(objects)
            return HTML([.card("Workloads") { frame.table(tree.rows(from: tree.roots)) }, frame.card(of: events)])
        }
        var page = frame.page(name, subtitle: "Namespace", content: content)
        page.isLive = true
        return page
    }

    static func layer(_ context: PageContext) async throws -> any Page {
        let (frame, name) = (try await WorkloadFrame(context), context.parameter("layer"))
        guard let status = frame.cluster.layers?.first(where: { $0.name == name }) else {
            throw StatusError(.notFound, "the cluster \(frame.cluster.name) has no layer \(name)")
        }
        let content = try await frame.fromSite(otherwise: frame.reportedWorkloads(in: [status])) {
            try await objects(ofLayer: name, frame)
        }
        var page = frame.page(name, subtitle: "Layer", content: content)
        page.status =
            status.isReady
            ? DisplayStatus(.success, "Ready") : DisplayStatus(.warning, "Not ready", detail: status.message ?? "")
        page.isLive = true
        return page
    }

    private static func objects(ofLayer layer: String, _ frame: WorkloadFrame) async throws -> HTML {
        let selector = ConfigMap.inventorySelector(layer: layer, cluster: frame.cluster.name)
        let home = frame.cluster.siteNamespace ?? frame.cluster.namespace
        let inventory =
            try await frame.site.list(.configMap, in: home, [("labelSelector", selector)])
            .first.map { ConfigMap($0).layerObjects } ?? []
        var (objects, events) = ([Unstructured](), [Event]())
        let namespaces = Set(inventory.filter { WorkloadKind($0.key.kind) != nil }.map(\.key.namespace))
        for namespace in namespaces.sorted().prefix(namespaceLimit) {
            let found = try await frame.site.workloads(in: namespace.isEmpty ? "default" : namespace)
            (objects, events) = (objects + found.objects, events + found.events)
        }
        let tree = WorkloadTree(objects)
        let rows = tree.rows(from: inventory.compactMap { tree.object($0.key) })
        let corrections = Dictionary(inventory.map { ($0.key, $0.corrected) }) { first, _ in first }
        let note = { (key: ObjectKey) in drift(of: key, corrected: corrections[key] ?? nil, frame) }
        let others = inventory.filter { tree.object($0.key) == nil }.prefix(SiteClient.listLimit).map {
            key, _ -> [HTML] in
            let state = note(key)
            return [
                HTML([HTML(text: key.name), .detail(key.kind.kind)]), .value(key.namespace),
                state.isEmpty ? .muted("None") : state,
            ]
        }
        return HTML.stack {
            HTML.card("Workloads") { frame.table(rows, note: note) }
            if !others.isEmpty { HTML.card("Other objects") { HTML.table(["Name", "Namespace", "Drift"], others) } }
            frame.card(of: events, about: rows)
        }
    }

    /// Returns how an object differs, or has differed, from its layer; nothing if it never has.
    private static func drift(of key: ObjectKey, corrected: Timestamp?, _ frame: WorkloadFrame) -> HTML {
        let findings = frame.cluster.lastKnownHealth?.findings ?? []
        if findings.contains(where: { $0.reason == .profileDrift && $0.subject?.key == key }) {
            return HTML("div") { HTML.badge("Differs from the layer", .warning) }
        }
        guard let corrected else { return HTML() }
        return .detail("Drift was corrected \(HumanDuration.text(max(frame.details.now - corrected, .zero))) ago.")
    }
}
