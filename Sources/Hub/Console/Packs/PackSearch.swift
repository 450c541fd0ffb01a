import CorbelAPI
import Packs
import RegistryClient
import ResourceClient
import WebUI

/// The packs that match a search, by name.
struct PackSearch: Sendable {
    /// The most Packs that are read. Beyond them, a search finds only exact names.
    static let limit = 1000

    let packs: [PackListing]
    let isTruncated: Bool

    /// - Parameters:
    ///   - project: `nil` for all of the user's projects.
    ///   - registry: The registry whose offer to list, in place of the stored packs.
    init(in project: String?, registry: PackRegistry?, search: String, _ context: PageContext) async throws {
        let search = search.lowercased()
        var all: [PackListing]
        if let registry {
            let offered = Dictionary(grouping: try await context.offer(of: registry)) { $0.name }
            all = offered.map { name, entries in
                PackListing(
                    project: registry.namespace, name: name, registry: registry.name, versions: entries.map(\.version))
            }
            isTruncated = false
        } else {
            var stored = try await context.list(Pack.self, in: project, limit: Self.limit)
            isTruncated = stored.count == Self.limit
            if isTruncated { stored += try await context.packs(named: search, in: project) }
            let visible = Set(context.projects)
            all = Self.listings(of: stored.filter { visible.contains($0.namespace) })
        }
        all.removeAll { !search.isEmpty && !"\($0.name) \($0.title) \($0.summary)".lowercased().contains(search) }
        packs = all.sorted { ($0.name, $0.project, $0.registry ?? "") < ($1.name, $1.project, $1.registry ?? "") }
    }

    private static func listings(of packs: [Pack]) -> [PackListing] {
        let groups = Dictionary(grouping: packs) { [$0.namespace, $0.packName, $0.registry ?? ""] }
        return groups.values.compactMap { group -> PackListing? in
            let sorted = group.newestFirst { $0.version }
            guard let newest = sorted.first else { return nil }
            var seen: Set<String> = []
            return PackListing(
                project: newest.namespace, name: newest.packName, registry: newest.registry,
                versions: sorted.map(\.version).filter { seen.insert($0).inserted }, displayName: newest.displayName,
                summary: String((newest.summary ?? "").prefix(160)), layer: newest.layer)
        }
    }
}

extension PageContext {
    /// Returns the stored versions of a pack.
    func packs(named name: String, in project: String?) async throws -> [Pack] {
        guard name.wholeMatch(of: /[a-z0-9-]+/) != nil else { return [] }
        var options = ListOptions(namespace: project)
        options.fieldSelector = "spec.name=\(name)"
        options.limit = PackSearch.limit
        return try await client.list(Pack.groupKind, options).items.map { Pack($0) }
    }

    /// Returns what a registry had when the hub last read it.
    func offer(of source: PackRegistry) async throws -> [PackCatalog.Entry] {
        try await PackCatalog(of: source, in: registry)?.entries ?? []
    }
}
