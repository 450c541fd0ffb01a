public import ControlLoop
public import CorbelAPI

extension ImageQuarantine {
    /// Whether the quarantine keeps hosts from installing an image, under whichever name.
    public func blocks(_ image: String) -> Bool { !self.isReleased && names(image) }

    func names(_ image: String) -> Bool { ImageDigest.of(reference: image) == ImageDigest.of(reference: self.image) }

    /// Which image is quarantined, and why.
    public var message: String {
        let title = self.image.prefix { $0 != "@" }
        return "the OS image \(title) is quarantined: \(self.reason)"
    }

    /// What a user can do about it.
    public var remedy: String { "use another image, or run `corbel image release \(name) -n \(namespace)`" }
}

extension ClusterUpdate {
    /// The hosts on which the update installs the OS image of its target revision.
    public var repavedHosts: [String] { self.plan.hosts.filter { $0.impact == .repave }.map { $0.name } }

    /// Returns the OS images of the pools that the update repaves.
    public func installedImages(of target: ClusterRevision) -> [String] {
        let pools = Set(self.plan.hosts.filter { $0.impact == .repave }.map { $0.poolID })
        return pools.sorted().flatMap { target.forPool($0).systemImages }
    }
}

extension Snapshot {
    /// Returns the quarantine of the OS image that an update installs; `nil` if there is none.
    public func quarantine(of update: ClusterUpdate) -> ImageQuarantine? {
        let all = list(ImageQuarantine.self, namespace: update.namespace).filter { !$0.isReleased }
        guard !all.isEmpty, !update.repavedHosts.isEmpty,
            let target = self.get(ClusterRevision.self, namespace: update.namespace, name: update.toRevision)
        else { return nil }
        return all.first { update.installedImages(of: target).contains(where: $0.blocks) }
    }
}
