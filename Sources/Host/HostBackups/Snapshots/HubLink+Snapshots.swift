import CorbelAPI
import Effects
public import HubConnection
import RegistryClient
import ResourceClient
public import Snapshots

extension HubLink {
    /// Returns the client through which this host reports its snapshots.
    func snapshots() -> HubSnapshots { HubSnapshots(url: url, http: httpClient()) }

    /// Returns the source from which this host downloads a snapshot of its project. The credentials of a bucket come
    /// from the hub, so the site's Kubernetes need not run.
    public func snapshotSource(in namespace: String) -> SnapshotSource {
        let registry = RegistryClient(url: url, http: httpClient(), reachesOtherHosts: false)
        return SnapshotSource(hub: registry) { bucket in
            let key = Secret.key(namespace: namespace, name: bucket.credentialsFrom?.name ?? "")
            return try await self.snapshots(in: bucket, secret: Secret(try await self.client().get(key)))
        }
    }
}
