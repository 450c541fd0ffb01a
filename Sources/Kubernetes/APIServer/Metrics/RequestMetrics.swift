public import CorbelAPI
import Synchronization

/// The request metrics of a server, under the names that Kubernetes' API server uses.
///
/// Only resources that the server serves become labels, so that clients cannot exhaust the memory with made-up names.
public final class RequestMetrics: Sendable {
    fileprivate struct Label: Hashable {
        var verb: String
        var group: String
        var version: String
        var resource: String
        var subresource: String
        var scope: String
    }

    private struct Latency {
        var buckets: [Int]
        var seconds = 0.0
        var count = 0

        mutating func add(_ duration: Double, to bucket: Int) {
            buckets[bucket] += 1
            seconds += duration
            count += 1
        }
    }

    private struct State {
        var counts: [Label: [Int: Int]] = [:]
        var latencies: [Label: Latency] = [:]
        var watchers: [Label: Int] = [:]
    }

    /// Upper bounds of the buckets, in seconds.
    private static let bounds = [0.001, 0.005, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60]
    private static let emptyBuckets = Array(repeating: 0, count: bounds.count + 1)
    private static let verbs: Set<String> = [
        "get", "list", "watch", "create", "update", "patch", "delete", "deletecollection", "post", "put", "head",
        "options",
    ]
    private static let subresources: Set<String> = ["", "status", "scale", "approval", "finalize"]

    private let registry: ResourceRegistry
    private let state = Mutex(State())

    public init(registry: ResourceRegistry) { self.registry = registry }

    private func label(_ info: RequestInfo) -> Label {
        let verb = Self.verbs.contains(info.verb) ? info.verb.uppercased() : "OTHER"
        let resource = GroupResource(info.group, info.resource)
        let served = registry[resource] ?? registry.review(resource)
        guard let served, served.version == info.version, Self.subresources.contains(info.subresource) else {
            return Label(verb: verb, group: "", version: "", resource: "", subresource: "", scope: "")
        }
        let scope = !info.name.isEmpty ? "resource" : info.namespace.isEmpty ? "cluster" : "namespace"
        return Label(
            verb: verb, group: info.group, version: info.version, resource: info.resource,
            subresource: info.subresource, scope: scope)
    }

    func recordRequest(_ info: RequestInfo, code: Int, duration: Duration?) {
        let label = label(info)
        state.withLock { state in
            state.counts[label, default: [:]][code, default: 0] += 1
            guard let duration else { return }
            let seconds = duration / .seconds(1)
            let bucket = Self.bounds.firstIndex { seconds <= $0 } ?? Self.bounds.count
            state.latencies[label, default: Latency(buckets: Self.emptyBuckets)].add(seconds, to: bucket)
        }
    }

    func adjustWatchers(_ info: RequestInfo, by change: Int) {
        let label = label(info)
        state.withLock { $0.watchers[label, default: 0] += change }
    }

    // MARK: Text

    /// Returns all metrics in Prometheus' text format, version 0.0.4.
    func text(_ gauges: [Metric]) -> String {
        let state = state.withLock { $0 }
        var text = FamilyText("apiserver_request_total", "counter", "Requests by verb, resource and response code.")
        for (label, codes) in sorted(state.counts) {
            for (code, count) in codes.sorted(by: { $0.key < $1.key }) {
                text.add("", label.text + ",code=\"\(code)\"", String(count))
            }
        }
        var result = text.text
        text = FamilyText(
            "apiserver_request_duration_seconds", "histogram", "Response latency in seconds, without watches.")
        for (label, latency) in sorted(state.latencies) {
            var sum = 0
            for (index, count) in latency.buckets.enumerated() {
                sum += count
                let bound = index < Self.bounds.count ? "\(Self.bounds[index])" : "+Inf"
                text.add("_bucket", label.text + ",le=\"\(bound)\"", String(sum))
            }
            text.add("_sum", label.text, "\(latency.seconds)")
            text.add("_count", label.text, String(latency.count))
        }
        result += text.text
        text = FamilyText("apiserver_longrunning_requests", "gauge", "Open watches and connections to sites.")
        for (label, count) in sorted(state.watchers) { text.add("", label.text, String(count)) }
        return result + text.text + gauges.map(\.text).joined()
    }

    private func sorted<Value>(_ values: [Label: Value]) -> [(key: Label, value: Value)] {
        values.sorted { $0.key.text < $1.key.text }
    }
}

extension RequestMetrics.Label {
    fileprivate var text: String {
        "verb=\"\(verb)\",group=\"\(group)\",version=\"\(version)\",resource=\"\(resource)\","
            + "subresource=\"\(subresource)\",scope=\"\(scope)\""
    }
}
