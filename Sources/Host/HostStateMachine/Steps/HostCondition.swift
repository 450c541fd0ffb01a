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
