public import CorbelAPI

extension ClusterRevision {
    /// Returns the policies that take VolumeSnapshots before an update to this revision: those that `running` has too,
    /// with this revision's settings. So an update can correct or remove a policy that fails, and does not wait for a
    /// snapshot controller that it has yet to install.
    public func snapshotPolicies(
        beforeUpdateFrom running: ClusterRevision
    ) -> [(layer: String, policy: VolumeSnapshotPolicy)] {
        self.layers.flatMap { layer -> [(layer: String, policy: VolumeSnapshotPolicy)] in
            let known = running.layers.first { $0.name == layer.name }?.volumeSnapshots.map { $0.name } ?? []
            return layer.volumeSnapshots.filter { $0.beforeUpdate && known.contains($0.name) }.map { (layer.name, $0) }
        }
    }
}
