import CorbelAPI
import Packs

/// The versions that a reference to a pack could have.
struct PackVersions: Sendable {
    private static let offerLimit = 200

    /// The stored versions.
    private(set) var stored: [Pack] = []
    /// The stored versions and those that the registry offers, newest first.
    private(set) var versions: [String] = []
    /// The Pack that the reference names, if it is stored.
    private(set) var selected: Pack?

    /// Leaves out what cannot be read, so that the editor keeps its draft.
    init(of reference: PackReference?, in project: String, _ context: PageContext) async {
        guard let reference else { return }
        let named = (try? await context.packs(named: reference.name, in: project)) ?? []
        stored = named.filter { reference.registry == nil || $0.registry == reference.registry }
        selected = stored.first { $0.version == reference.version }
        var all = Set(stored.map(\.version))
        if let registry = try? await context.find(PackRegistry.self, in: project, name: reference.registry ?? "") {
            let offered = ((try? await context.offer(of: registry)) ?? []).filter { $0.name == reference.name }
            all.formUnion(offered.prefix(Self.offerLimit).map(\.version))
        }
        versions = all.sorted().newestFirst { $0 }
    }
}
