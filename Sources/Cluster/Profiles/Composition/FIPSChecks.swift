import CorbelAPI
import Revisions

/// Rejects the content that a cluster with `spec.fips` must not run.
enum FIPSChecks {
    static func problems(of layers: [LayerSource], metricsServer: MetricsServer) -> [ProfileProblem] {
        var problems = layers.compactMap { unmarkedPack(of: $0) }
        if metricsServer.layer != nil, let kubernetes = layers.first(where: { $0.layer.type == .k8s }),
            kubernetes.values[path: MetricsServer.imagePath] == nil
        {
            let message = "spec.fips requires a FIPS build: name one here, or set metricsServer.enabled to false"
            problems.append(kubernetes.problem(.notFIPS, path: "metricsServer.image", message))
        }
        return problems
    }

    private static func unmarkedPack(of source: LayerSource) -> ProfileProblem? {
        guard let pack = source.pack, !pack.isFIPS else { return nil }
        return source.problem(
            .notFIPS, value: .string("\(pack.packName) \(pack.version)"), field: source.packField,
            "a cluster with spec.fips accepts only FIPS builds: use a pack that was built or pushed with --fips")
    }
}
