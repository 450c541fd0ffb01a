/// A condition that can be checked on a host.
public enum HostCondition: Sendable, Hashable {
    case fileExists(String)
    /// The file exists and is not empty.
    case fileHasContent(String)
    /// The file exists, and this text is in it.
    case fileContains(String, text: String)
    /// The file exists with this content, whatever its mode.
    case fileIs(HostFile)
    /// The service stays active for some seconds. A service in a crash loop is active only briefly.
    case serviceRuns(String)
    /// The cluster's API server passes `/readyz`.
    case apiServerReady
    /// This host's own API server passes `/readyz`.
    case localAPIServerReady
    /// The kubelet of the node with this name has read the manifests of these static pods, and the API server has their
    /// current mirror pods. The names are those in the manifests, such as `kube-apiserver`.
    case mirrorPodsCurrent([String], node: String)
    /// A Node with this name exists.
    case nodeRegistered(String)
    case nodeReady(String)
    /// The datastore member with this name is a voter, not a learner.
    case datastoreMemberVotes(String)
    /// The datastore keeps its quorum while this host's member, which has this name, restarts.
    case datastoreKeepsQuorum(String)
    /// `program --version` prints this version, which is given without its leading `v`.
    case hasVersion(program: String, version: String)
    /// The first of these certificate files that exists is valid for longer than this, by the host's clock.
    case certificateIsValid([String], longerThan: Duration)
    /// The first CA in the file `by` has issued the first of these certificate files that exists.
    case certificateIsIssued([String], by: String)
    /// `sh -c` exits with status 0.
    case shell(String)
}

extension HostCondition {
    /// The condition as a clause for messages, such as "the node edge-1 is Ready". It has no file's content.
    public var summary: String {
        switch self {
        case .fileExists(let path): "\(path) exists"
        case .fileHasContent(let path), .fileContains(let path, _): "\(path) is written"
        case .fileIs(let file): "\(file.path) is written"
        case .serviceRuns(let name): "\(name) runs"
        case .apiServerReady: "an API server is ready"
        case .localAPIServerReady: "this host's API server is ready"
        case .mirrorPodsCurrent(let pods, _): "the mirror pods of \(pods.joined(separator: ", ")) are up to date"
        case .nodeRegistered(let name): "the node \(name) is registered"
        case .nodeReady(let name): "the node \(name) is Ready"
        case .datastoreMemberVotes(let name): "the member \(name) responds and votes"
        case .datastoreKeepsQuorum(let name): "the other members have a quorum without \(name)"
        case .hasVersion(let program, let version): "\(program) has version \(version)"
        case .certificateIsValid(let paths, _), .certificateIsIssued(let paths, _):
            "\(paths.joined(separator: " or ")) is renewed"
        case .shell: "the check succeeds"
        }
    }
}
