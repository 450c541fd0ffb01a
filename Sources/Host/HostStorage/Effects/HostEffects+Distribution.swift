public import Datastores
public import Distributions
public import Effects

extension FileStore {
    /// Returns the distribution that is installed on this host, or else `Distributions.default`. The host's settings
    /// are no substitute: they may be damaged, and a host that is reset may join a cluster of another distribution.
    public func installedDistribution() async throws -> any KubernetesDistribution {
        for distribution in Distributions.all where try await exists(distribution.layout.marker) {
            return distribution
        }
        return Distributions.default
    }

    /// Returns the paths of the installed distribution.
    public func nodeLayout() async throws -> NodeLayout { try await installedDistribution().layout }

    /// Returns the CAs of the cluster's own client certificates, PEM.
    public func clientCAs(of layout: NodeLayout) async throws -> [UInt8] {
        var bundle: [UInt8] = []
        for path in layout.clientCAs { bundle += try await read(path, limit: 256 << 10) }
        return bundle
    }
}

extension HostEffects {
    /// Returns a client of the installed distribution's datastore.
    ///
    /// - Parameter address: The host's address within its site.
    public func datastore(at address: String) async throws -> any Datastore {
        datastore(of: try await files.installedDistribution(), at: address)
    }

    /// Returns a client of the datastore of a distribution that need not be installed.
    public func datastore(of distribution: any KubernetesDistribution, at address: String) -> any Datastore {
        let effects = DatastoreEffects(files: files, commands: commands, time: time, httpClient: httpClient)
        return distribution.datastore.client(at: address, effects: effects)
    }
}
