public import CorbelAPI
public import Revisions

/// Decides whether a cluster's API server will accept the objects that a revision adds or changes.
///
/// Every object is checked offline. For ``dryRunObjects``, the verdict of the API server itself takes precedence.
public struct ObjectCheck {
    /// The most objects in one dry run, and their maximum size in bytes.
    private static let dryRunLimit = (count: 500, bytes: 8 << 20)
    /// The most findings that are listed.
    private static let findingLimit = 20
    /// Parts of the messages of refusals that depend on other objects, which the same update may change.
    private static let indirectCauses = ["admission webhook", "AdmissionPolicy", "is forbidden", "already allocated"]

    private let results: [OfflineCheck.Result]
    /// The indices of ``dryRunObjects`` in `results`.
    private let sent: [Int]

    /// - Parameter running: The revision that the cluster runs; `nil` for a new cluster.
    /// - Precondition: The layers of both revisions embed their objects.
    public init(from running: ClusterRevision?, to target: ClusterRevision) {
        var offline = OfflineCheck(from: running, to: target)
        let results = offline.results()
        var (sent, bytes): ([Int], Int) = ([], 0)
        for (index, result) in results.enumerated() where result.allowsDryRun && sent.count < Self.dryRunLimit.count {
            bytes += result.entry.object.json.encoded.count
            if bytes <= Self.dryRunLimit.bytes { sent.append(index) }
        }
        (self.results, self.sent) = (results, sent)
    }

    /// The objects to apply at the site as a dry run. They contain no secrets.
    public var dryRunObjects: [Unstructured] { sent.map { results[$0].entry.object } }

    /// Returns the findings, and how many objects were checked in which way.
    ///
    /// - Parameter verdicts: Those for ``dryRunObjects``, or for the first of them; empty without a dry run.
    public func result(after verdicts: [DryRunVerdict]) -> ContentCheck {
        var problems = results.map(\.problem)
        var check = ContentCheck()
        for (index, verdict) in zip(sent, verdicts) {
            switch verdict {
            case .accepted: problems[index] = nil
            case .refused(let message): problems[index] = .refused(message)
            // A workload of this update may be an operator that creates what is missing.
            case .notFound(let message):
                problems[index] = (changesWorkloads ? problems[index] : nil) ?? .refused(message)
            case .unknown: continue
            }
            check.dryRunObjects += 1
        }
        check.offlineObjects = results.count - check.dryRunObjects
        check.findings = Self.findings(Array(zip(results.map(\.entry), problems)))
        return check
    }

    private var changesWorkloads: Bool { results.contains { $0.entry.object.groupKind.group == APIGroup.apps } }

    private static func findings(_ problems: [(RevisionObjects.Entry, OfflineCheck.Problem?)]) -> [Finding] {
        var missing: Set<OfflineCheck.Problem> = []
        let all = problems.compactMap { entry, problem -> Finding? in
            guard let problem else { return nil }
            if case .refused = problem { return finding(problem, of: entry) }
            return missing.insert(problem).inserted ? finding(problem, of: entry) : nil
        }
        let sorted = all.filter { $0.severity == .blocks } + all.filter { $0.severity != .blocks }
        guard sorted.count > findingLimit else { return sorted }
        var listed = Array(sorted.prefix(findingLimit))
        listed[findingLimit - 1].message += "; and \(sorted.count - findingLimit) more findings about objects"
        return listed
    }

    private static func finding(_ problem: OfflineCheck.Problem, of entry: RevisionObjects.Entry) -> Finding {
        let object = entry.object
        let name = [object.namespace, object.name].filter { !$0.isEmpty }.joined(separator: "/")
        let subject = "\(object.kind) \(name) of the layer \(entry.layer)"
        return switch problem {
        case .refused(let message) where indirectCauses.contains(where: { message.contains($0) }):
            Finding(
                .risks, .objectRefused, message: "the API server now refuses \(subject): \(message)",
                remedy: "correct the layer, unless this update also removes the cause")
        case .refused(let message):
            Finding(
                .blocks, .objectRefused, message: "the API server refuses \(subject): \(message)",
                remedy: "correct the layer's values or manifests, or use another version of its pack")
        case .kindMissing(let kind):
            Finding(
                .risks, .kindMissing, message: "\(subject) needs the kind \(kind), which no layer up to it defines",
                remedy: "add its CustomResourceDefinition to this or an earlier layer, unless an operator creates it")
        case .namespaceMissing(let namespace):
            Finding(
                .risks, .namespaceMissing,
                message: "\(subject) needs the Namespace \(namespace), which no layer up to it creates",
                remedy: "add the Namespace to this layer or an earlier one, unless it exists")
        }
    }
}
