/// What a user chooses for the restore of a cluster.
public struct RestoreOptions: Sendable, Hashable {
    /// The name of the EtcdSnapshot; `nil` for that of an unfinished restore, or else for the newest.
    public var snapshot: String?
    /// The hosts that the restore does not wait for.
    public var lostHosts: [String]
    /// The new host for each lost host that loses its place in a pool.
    public var replacements: [String: String]
    /// Whether the volumes get the data of their newest backups.
    public var restoresVolumes = false

    public init(snapshot: String? = nil, lostHosts: [String] = [], replacements: [String: String] = [:]) {
        self.snapshot = snapshot
        self.lostHosts = lostHosts
        self.replacements = replacements
    }
}
