public import ContentStore
public import CorbelAPI
public import Effects
import Packs
public import Reports
public import ResourceClient

extension PatchStatus {
    /// Requests what is due in a project from the hub at a URL.
    ///
    /// - Parameter search: Selects vulnerabilities by a part of their IDs or packages; empty for all.
    public init(of project: String, search: String = "", at server: String, over http: any HTTPClient) async throws {
        self.init(
            json: try await SoftwareMatch.request(search, isForPatches: true, in: project, at: server, over: http))
    }
}

extension ReleaseIndex {
    /// Creates the index of a report's releases, and of the packs that profiles import from PackRegistries.
    public init(
        _ report: ScanReport?, for profiles: [ClusterProfile], in project: String, client: any ResourceClient,
        registry: any ContentSource
    ) async throws {
        let imported = profiles.flatMap { $0.layers }.compactMap { $0.pack }.filter { $0.registry != nil }
        // A registry need not have every release of upstream.
        self.init((report?.releases ?? []).filter { series in !imported.contains { $0.name == series.component } })
        for source in try await client.list(PackRegistry.self, namespace: project) {
            let names = Set(imported.filter { $0.registry == source.name }.map { $0.name })
            guard !names.isEmpty, let catalog = try await PackCatalog(of: source, in: registry) else { continue }
            for entry in catalog.entries where names.contains(entry.name) { add([entry.version], of: entry.name) }
        }
    }
}
