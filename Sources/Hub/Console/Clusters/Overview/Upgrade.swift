import CorbelAPI
import HTML
import Operations
import WebUI

/// A newer version that the project has of a cluster's profile, or of one of that profile's packs.
struct Upgrade: Sendable {
    /// Identifies the upgrade in a path.
    let id: String
    /// The name and both versions, such as `till 0.1.0 → 0.2.0`.
    let title: String
    /// The version of the profile that has the upgrade.
    let profile: ClusterProfile
    /// Whether that version has yet to be created.
    let isNew: Bool

    static func all(for cluster: EdgeCluster, _ context: PageContext) async throws -> [Upgrade] {
        let profiles = try await context.profiles(availableTo: cluster)
        let successors = cluster.successors(among: profiles)
        var upgrades: [Upgrade] = []
        for used in profiles.used(by: cluster) {
            if let newer = successors.first(where: { $0.profileName == used.profileName }) {
                let title = "\(used.title) → \(newer.version)"
                upgrades.append(Upgrade(id: used.profileName, title: title, profile: newer, isNew: false))
                continue
            }
            for (index, layer) in used.layers.enumerated() {
                guard let pack = layer.pack, let version = try await context.successor(of: pack, in: cluster.namespace),
                    var next = used.nextPatch(among: profiles)
                else { continue }
                next.layers[index].pack?.version = version
                let title = "\(pack.name) \(pack.version) → \(version)"
                upgrades.append(
                    Upgrade(id: "\(used.profileName).\(layer.name)", title: title, profile: next, isNew: true))
            }
        }
        return upgrades
    }

    static func card(of upgrades: [Upgrade], for cluster: ClusterDetails) -> HTML {
        let rows = upgrades.map { upgrade -> [HTML] in
            let path = ConsolePath.cluster(cluster.object, page: "upgrade", upgrade.id)
            let kind = upgrade.isNew ? "Pack, in the profile \(upgrade.profile.profileName)" : "Profile"
            return [
                HTML([HTML(text: upgrade.title), .detail(kind)]),
                cluster.mayEdit ? .button("Plan the upgrade", link: path, style: .small) : HTML(),
            ]
        }
        return rows.isEmpty ? HTML() : .card("Available upgrades") { HTML.table(["Version", ""], rows) }
    }
}

extension ClusterProfile {
    /// Returns a copy with the next free patch version.
    fileprivate func nextPatch(among profiles: [ClusterProfile]) -> ClusterProfile? {
        guard var version = SemanticVersion(self.version) else { return nil }
        var next = editableCopy
        repeat {
            version.patch &+= 1
            next.identify(name: profileName, version: version.description)
        } while profiles.sameVersion(as: next) != nil
        return next
    }
}

extension PageContext {
    /// Returns the newest version that the project has of a pack; `nil` unless it is newer than the reference's.
    func successor(of reference: PackReference, in project: String) async throws -> String? {
        guard await may("list", Pack.self, in: project), let own = SemanticVersion(reference.version, allowingV: true)
        else { return nil }
        let stored = try await packs(named: reference.name, in: project)
        let newest = stored.filter {
            !$0.isDeleting && (reference.registry == nil || $0.registry == reference.registry)
        }
        .newest(reference.name)?.version
        return newest.flatMap { SemanticVersion($0, allowingV: true).map(own.isOlder(than:)) == true ? $0 : nil }
    }
}
