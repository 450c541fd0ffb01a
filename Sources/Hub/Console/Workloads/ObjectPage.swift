import CorbelAPI
import HTML
import Reports
import WebUI
import YAML

/// One workload or pod of a site: its state, what it owns, and its events.
enum ObjectPage {
    static func page(_ context: PageContext) async throws -> any Page {
        let (frame, (kind, key)) = (try await WorkloadFrame(context), try subject(of: context))
        var found: Unstructured?
        let content = try await frame.fromSite {
            let (objects, events) = try await frame.site.workloads(in: key.namespace)
            let tree = WorkloadTree(objects)
            guard let object = tree.object(key) else { return absence(of: key, frame) }
            found = object
            let rows = tree.rows(from: [object])
            let main =
                kind == .pod
                ? await PodPages.overview(of: Pod(object), in: tree, frame)
                : HTML.card("Workloads") { frame.table(rows) }
            return HTML([main, frame.card(of: events, about: rows)])
        }
        var page = frame.page(key.name, subtitle: kind.groupKind.kind, within: key.namespace, content: content)
        (page.status, page.isLive) = (found.map { WorkloadState(of: $0).status }, true)
        if let found { page.actions = actions(for: found, of: kind, frame) }
        return page
    }

    static func yaml(_ context: PageContext) async throws -> any Page {
        let (frame, (kind, key)) = (try await WorkloadFrame(context), try subject(of: context))
        let content = try await frame.fromSite {
            guard var object = try await frame.site.find(kind, in: key.namespace, name: key.name) else {
                return absence(of: key, frame)
            }
            object.json["metadata", "managedFields"] = nil
            return HTML.card { HTML.yamlBlock(object.json.yamlText) }
        }
        var page = frame.page("YAML of \(key.name)", within: key.namespace, content: content)
        page.actions = .button("Back", link: ConsolePath.workload(key, of: frame.cluster) ?? "/", icon: .back)
        return page
    }

    static func restartPage(_ context: PageContext) async throws -> any Page {
        let (frame, (kind, key)) = (try await WorkloadFrame(context), try subject(of: context))
        let effects =
            kind == .pod
            ? [
                "The pod is evicted, unless its disruption budget forbids that now.",
                "Its owner then creates a new pod.",
            ]
            : [
                "Its pods are replaced by its own update strategy, as with `kubectl rollout restart`.",
                "With a single replica, the workload may be unavailable meanwhile.",
            ]
        let form = context.form.render(
            submit: "Restart", cancel: ConsolePath.workload(key, of: frame.cluster), showsYAML: false
        ) {
            HTML.consequences(effects)
        }
        return frame.page("Restart \(key.name)", within: key.namespace, content: form)
    }

    static func restart(_ context: PageContext) async throws -> Submission {
        let (frame, (kind, key)) = (try await WorkloadFrame(context), try subject(of: context))
        let path = kind.path(in: key.namespace, name: key.name)
        return Submission([]) { _ in
            if WorkloadKind.restartable.contains(kind) {
                let annotations: JSONValue = ["kubectl.kubernetes.io/restartedAt": .string(context.now.rfc3339)]
                try await frame.site.write(
                    "PATCH", path, ["spec": ["template": ["metadata": ["annotations": annotations]]]])
                return .redirect(
                    ConsolePath.workload(key, of: frame.cluster) ?? "/", notice: "\(key.name) is restarting.")
            }
            let pods = try await frame.site.list(
                .pod, in: key.namespace, [("fieldSelector", "metadata.name=\(key.name)")])
            guard kind == .pod, pods.contains(where: { isRestartable(Pod($0)) }) else {
                throw FormError("Nothing would create \(key.name) again, so it cannot be restarted.")
            }
            let eviction: JSONValue = [
                "apiVersion": "policy/v1", "kind": "Eviction", "metadata": ["name": .string(key.name)],
            ]
            try await frame.site.write("POST", path + "/eviction", eviction)
            return .redirect(
                ConsolePath.workloads(of: frame.cluster, "namespaces", key.namespace),
                notice: "\(key.name) is being replaced.")
        }
    }

    private static func subject(of context: PageContext) throws -> (WorkloadKind, ObjectKey) {
        guard let kind = WorkloadKind.inTrees.first(where: { $0.plural == context.parameter("kind") }) else {
            throw StatusError.noSuchPage
        }
        return (
            kind,
            ObjectKey(kind.groupKind, namespace: context.parameter("namespace"), name: context.parameter("object"))
        )
    }

    private static func isRestartable(_ pod: Pod) -> Bool {
        pod.controllerReference != nil && !pod.isMirror && !pod.isFinished
    }

    @HTMLBuilder private static func actions(
        for object: Unstructured, of kind: WorkloadKind, _ frame: WorkloadFrame
    ) -> HTML {
        let path = ConsolePath.workload(object.key, of: frame.cluster) ?? ""
        HTML.button("YAML", link: path + "/yaml")
        if kind == .pod { HTML.button("Log", link: path + "/log", icon: .list) }
        if frame.mayChange, kind == .pod, Pod(object).phase == "Running" {
            HTML.button("Shell", link: path + "/shell", icon: .code)
        }
        if frame.mayChange, kind == .pod ? isRestartable(Pod(object)) : WorkloadKind.restartable.contains(kind) {
            HTML.button("Restart", link: path + "/restart", icon: .restart)
        }
    }

    private static func absence(of key: ObjectKey, _ frame: WorkloadFrame) -> HTML {
        .emptyState("The site no longer has this \(key.kind.kind)", "Its owner may have replaced it.") {
            HTML.button(
                "Show the namespace", link: ConsolePath.workloads(of: frame.cluster, "namespaces", key.namespace))
        }
    }
}
