import CorbelAPI
import Distributions
import Revisions

/// Checks the objects of a revision against what is known without its cluster: the built-in kinds, the revision's own
/// definitions, and the objects of the running revision.
struct OfflineCheck {
    /// Why an object may not be accepted.
    enum Problem: Hashable {
        /// The API server refuses it with this message.
        case refused(String)
        /// No layer defines its kind. An operator or a user may.
        case kindMissing(GroupKind)
        /// No layer creates its namespace. An operator or a user may.
        case namespaceMissing(String)
    }

    /// An object that the revision adds or changes, or that is no longer served.
    struct Result {
        let entry: RevisionObjects.Entry
        let problem: Problem?
        /// Whether a dry run now shows what will happen during the update, and reveals no secret.
        let allowsDryRun: Bool
    }

    private let before: RevisionObjects
    private let after: RevisionObjects
    private let project: String
    private let isUpgrade: Bool
    private let deniesExternalIPs: Bool
    private var api: KubernetesAPI
    /// By API version and kind.
    private var supports: [[String]: KindSupport] = [:]

    init(from running: ClusterRevision?, to target: ClusterRevision) {
        (before, after) = (RevisionObjects(running), RevisionObjects(target))
        project = target.namespace
        api = KubernetesAPI(of: target)
        deniesExternalIPs = Hardening.deniesExternalIPs(in: target.kubernetesValues)
        isUpgrade = running.map { KubernetesAPI(of: $0).minor } != KubernetesAPI(of: target).minor
    }

    mutating func results() -> [Result] {
        var results: [Result] = []
        for entry in after.entries {
            // Nothing runs a chart's tests.
            let events = entry.object.hookEvents
            if !events.isEmpty, events.allSatisfy({ $0.hasPrefix("test") }) { continue }
            let old = before.byKey[entry.object.key]?.object
            if old != entry.object {
                let problem = self.problem(of: entry, replacing: old)
                results.append(Result(entry: entry, problem: problem, allowsDryRun: allowsDryRun(entry.object, old)))
            } else if isUpgrade || changesDefinition(of: entry.object.groupKind),
                case .notServed(let message)? = support(for: entry.object)
            {
                results.append(Result(entry: entry, problem: .refused(message), allowsDryRun: false))
            }
        }
        return results
    }

    private mutating func problem(of entry: RevisionObjects.Entry, replacing old: Unstructured?) -> Problem? {
        let object = entry.object
        var errors: [FieldError] = []
        switch support(for: object) {
        case .notServed(let message)?: return .refused(message)
        case .served(let schema?)?:
            let isBuiltIn = after.definitions[object.groupKind] == nil
            errors = ObjectValidation.problems(of: object, schema: schema, isBuiltIn: isBuiltIn)
        case .served(nil)?, nil: break
        }
        let added = Set(object.spec["externalIPs"]?.stringList ?? []).subtracting(
            old?.spec["externalIPs"]?.stringList ?? [])
        if deniesExternalIPs, object.hasKind(ClusterService.groupKind), !added.isEmpty {
            let detail =
                "Corbel enables the admission plugin DenyServiceExternalIPs; use a LoadBalancer, or set the API "
                + "server's enable-admission-plugins to NodeRestriction in the Kubernetes layer"
            errors.append(.forbidden("spec.externalIPs", detail))
        }
        // A hook is recreated.
        if let old, object.hookEvents.isEmpty {
            errors += ImmutableFields.problems(changing: old, to: object)
        }
        guard errors.isEmpty else {
            return .refused(SecretPlaceholder.describing(errors.prefix(3).map(\.description).joined(separator: "; ")))
        }
        if !hasKind(of: entry) { return .kindMissing(object.groupKind) }
        return hasNamespace(of: entry) ? nil : .namespaceMissing(object.namespace)
    }

    /// Returns `nil` if the kind is neither built in nor defined by the revision.
    private mutating func support(for object: Unstructured) -> KindSupport? {
        let key = [object.apiVersion, object.kind]
        if let known = supports[key] { return known }
        let definition = after.definitions[object.groupKind].map { CustomResourceDefinition($0.object) }
        let support = definition?.support(forVersion: object.groupVersion.version) ?? api.support(for: object)
        supports[key] = support
        return support
    }

    /// Whether the kind is known to exist when the entry's layer is applied.
    private mutating func hasKind(of entry: RevisionObjects.Entry) -> Bool {
        let kind = entry.object.groupKind
        if let definition = after.definitions[kind] {
            return definition.position <= entry.position || before.definitions[kind] != nil
        }
        return support(for: entry.object) != nil || before.kinds.contains(kind) && before.definitions[kind] == nil
            || after.aggregatedGroups.contains(kind.group) || ResourceRegistry.site[kind] != nil
    }

    /// Whether the namespace is known to exist when the entry's layer is applied. Every site has that of its project.
    private func hasNamespace(of entry: RevisionObjects.Entry) -> Bool {
        let name = entry.object.namespace
        if name.isEmpty || name == project || Namespace.standardNames.contains(name) { return true }
        let created = after.byKey[Namespace.key(name: name)].map { $0.position <= entry.position } ?? false
        return created || before.namespaces.contains(name)
    }

    private func changesDefinition(of kind: GroupKind) -> Bool {
        after.definitions[kind]?.object != before.definitions[kind]?.object
    }

    private func allowsDryRun(_ object: Unstructured, _ old: Unstructured?) -> Bool {
        let namespace = Namespace.key(name: object.namespace)
        let changesNamespace = after.byKey[namespace]?.object != before.byKey[namespace]?.object
        // Jobs and hooks are recreated, and the admission of a Pod looks up objects that may arrive with it.
        let dependsOnOrder = ["Job", "Pod"].contains(object.kind) || !object.hookEvents.isEmpty
        // An error may quote the old values as well as the new ones.
        let hasSecrets =
            object.hasKind(Secret.groupKind)
            || !SecretPlaceholder.variables(in: [object.json, old?.json ?? .null]).isEmpty
        let dependsOnUpdate = isUpgrade || changesNamespace || changesDefinition(of: object.groupKind)
        // The site chooses the sizes that it applies. After a revert, a claim is larger than both manifests say.
        let dependsOnSizes = old.map { $0.hasKind(.volumeClaim) || !object.resizedTemplates(from: $0).isEmpty } ?? false
        return !dependsOnUpdate && !dependsOnOrder && !hasSecrets && !dependsOnSizes
    }
}
