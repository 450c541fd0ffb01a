import CorbelAPI
import Effects
import EffectsLinux

/// Finds a kubectl that a cluster supports, which is one within a minor version of its API server
/// (https://kubernetes.io/releases/version-skew-policy/#kubectl).
struct KubectlSelector {
    let cluster: SemanticVersion
    private let environment: [String: String]

    /// - Parameter version: As Kubernetes reports it, such as `v1.36.2` or `v1.33.6+k3s1`.
    init?(version: String?, environment: [String: String]) {
        guard let cluster = SemanticVersion(firstIn: version ?? "") else { return nil }
        self.cluster = cluster
        self.environment = environment
    }

    /// Returns a `PATH` whose kubectl fits: the user's own, or else that with one of `directories` in front of it.
    func searchPath(trying directories: [String]) async -> String? {
        let own = environment["PATH"] ?? "/usr/local/bin:/usr/bin:/bin"
        for path in [own] + directories.map({ "\($0):\(own)" }) {
            guard let found = await version(in: path) else { continue }
            if found.major == cluster.major, abs(found.minor - cluster.minor) <= 1 { return path }
        }
        return nil
    }

    private func version(in path: String) async -> SemanticVersion? {
        let command = Command(
            "kubectl", ["version", "--client", "--output=json"],
            environment: environment.merging(["PATH": path]) { $1 }, timeout: .seconds(10))
        guard let output = try? await SubprocessRunner().run(command).output,
            let text = (try? JSONValue(parsing: output))?["clientVersion", "gitVersion"]?.stringValue
        else { return nil }
        return SemanticVersion(firstIn: text)
    }
}
