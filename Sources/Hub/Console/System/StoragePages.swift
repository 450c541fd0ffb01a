import Administration
import CorbelAPI
import HTML
import Revisions
import WebUI

/// The space that the hub uses, and the collection of unused blobs.
enum StoragePages {
    private static let path = Section.storage.path

    static let routes: [Route] = [
        .page(path, show), .action(path + "/garbage", findGarbage), .action(path + "/collect", collect),
    ]

    private static let collection =
        "The hub removes blobs that nothing refers to every hour, a day after their last use."

    private static func show(_ context: PageContext) async throws -> any Page {
        let usage = try await context.administration.storage()
        let tenants = usage.registry.sorted { ($1.value, $0.key) < ($0.value, $1.key) }
        let columns: [TableColumn<(key: String, value: Int64)>] = [
            TableColumn("Tenant") { HTML(text: $0.key) },
            TableColumn("Size", isTrailing: true) { HTML(text: ByteCount.text($0.value)) },
        ]
        let empty = HTML.emptyState("The registry is empty", "Upload a pack or a bundle under Packs.", icon: .storage)
        let table = HTML.table(tenants, query: context.query, empty: empty, columns: columns)
        var page = BasicPage("Storage", section: .storage, subtitle: collection) {
            sizes(usage)
            HTML.card("Disk of the data directory") { disk(usage) }
            HTML.card("Registry by tenant") { table }
        }
        page.actions = .button("Find unused blobs", post: path + "/garbage", icon: .search)
        return page
    }

    private static func sizes(_ usage: StorageUsage) -> HTML {
        let place = usage.isRegistryInBucket ? "in a bucket" : "on the disk"
        let store = usage.store.map(ByteCount.text)
        return HTML.stats {
            HTML.stat("Registry", ByteCount.text(usage.registryTotal), detail: place)
            HTML.stat("Store", store ?? "–", detail: store == nil ? "in etcd" : "SQLite")
            HTML.stat("Audit log", ByteCount.text(usage.auditLog), detail: "keeps the newest 1 GiB")
        }
    }

    private static func disk(_ usage: StorageUsage) -> HTML {
        let text = "\(ByteCount.text(usage.diskFree)) left of \(ByteCount.text(usage.diskSize))"
        return .meter("In use", value: Double(usage.diskSize - usage.diskFree), of: Double(usage.diskSize), text: text)
    }

    private static func findGarbage(_ context: PageContext) async throws -> Outcome {
        let garbage = try await context.administration.collectGarbage(in: nil, isDryRun: true)
        guard !garbage.blobs.isEmpty else { return .redirect(path, notice: "There are no unused blobs.") }
        let projects = Dictionary(grouping: garbage.blobs) { $0.project }.sorted { $0.key < $1.key }
        let rows = projects.prefix(200).map { project, blobs -> [HTML] in
            let size = blobs.reduce(Int64(0)) { $0 + $1.size }
            return [project, String(blobs.count), ByteCount.text(size)].map { HTML(text: $0) }
        }
        let subtitle = "Nothing has been removed yet. Unused: \(summary(of: garbage))."
        let page = BasicPage("Unused blobs", section: .storage, subtitle: subtitle) {
            HTML.table(["Project", "Blobs", "Size"], rows)
            HTML.row {
                HTML.button("Remove unused blobs", post: path + "/collect", style: .danger, icon: .trash)
                HTML.button("Cancel", link: path)
            }
        }
        return .page(page)
    }

    private static func collect(_ context: PageContext) async throws -> Outcome {
        let garbage = try await context.administration.collectGarbage(in: nil, isDryRun: false)
        return .redirect(path, notice: "Removed \(summary(of: garbage)).")
    }

    private static func summary(of garbage: Garbage) -> String {
        "\(garbage.blobs.count) \(garbage.blobs.count == 1 ? "blob" : "blobs") (\(ByteCount.text(garbage.size)))"
    }
}
