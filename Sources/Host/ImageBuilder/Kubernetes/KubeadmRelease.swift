import CorbelAPI
import Effects

/// What a `kubeadm` says about itself.
struct KubeadmRelease {
    /// The version, such as `1.33.6`.
    let version: String
    /// The container images of a control plane.
    let images: [String]
    /// The image with which pods start. A site may have no other.
    let pauseImage: String

    /// The version of etcd that it deploys, unless its configuration names another.
    var etcdVersion: SemanticVersion? {
        let tag = images.first { $0.contains("/etcd:") }?.split(separator: ":").last
        return tag.flatMap { SemanticVersion(firstIn: String($0)) }
    }

    /// - Parameter run: Runs `kubeadm` with arguments, and returns its output.
    init(running run: ([String]) async throws -> String) async throws {
        let output = try await run(["version", "--output", "short"])
        let version = String(output.drop { $0 == "v" }.prefix { !$0.isWhitespace })
        let listed = try await run(["config", "images", "list", "--kubernetes-version", version])
        let images = listed.split(whereSeparator: \.isWhitespace).map(String.init)
        guard let pauseImage = images.first(where: { $0.contains("/pause:") }) else {
            throw EffectError(.invalid, "kubeadm \(version) names no pause image")
        }
        self.version = version
        self.images = images
        self.pauseImage = pauseImage
    }
}
