import CorbelAPI

// Which side writes a status field is part of its declaration: see `SyncDirection`.
extension EdgeCluster {
    // Cached, because `paths(synced:)` uses reflection.
    private static let hubPaths = EdgeCluster.paths(synced: .hubToSite)
    private static let sitePaths = EdgeCluster.paths(synced: .siteToHub)

    /// Copies the fields of one sync direction as stored. Fields that `source` lacks are removed.
    mutating func copyFields(synced direction: SyncDirection, from source: EdgeCluster) {
        for path in direction == .hubToSite ? Self.hubPaths : Self.sitePaths {
            json[path: path] = source.json[path: path]
        }
    }

    /// Copies the fields that the site writes. Fields that `site` has not reported keep their values.
    mutating func mergeSiteFields(from site: EdgeCluster) {
        for path in Self.sitePaths {
            if let reported = site.json[path: path] { json[path: path] = reported }
        }
        // The absence of these is a report too, such as that no pool is scaled any more.
        self.scaledPools = site.scaledPools
        self.fences = site.fences
        self.disruptions = site.disruptions
        self.shutdown = site.shutdown
        self.volumeSnapshots = site.volumeSnapshots
    }

    /// Removes the fields that the site writes.
    mutating func removeSiteFields() {
        for path in Self.sitePaths { json[path: path] = nil }
    }
}
