public import Distributions

extension DatastoreConfiguration {
    /// Returns a client of the member on the host with this address.
    public func client(at address: String, effects: DatastoreEffects) -> any Datastore {
        switch self {
        case .etcd(let layout): EtcdDatastore(layout: layout, effects: effects, address: address)
        case .dqlite(let layout): DqliteClient(layout: layout, effects: effects, address: address)
        }
    }
}
