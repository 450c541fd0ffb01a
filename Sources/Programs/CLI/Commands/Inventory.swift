import ArgumentParser
import CorbelAPI
import Operations
import ResourceClient

/// `corbel inventory`.
struct Inventory: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Find the clusters that run some software, and the hosts that have some hardware.",
        discussion: """
            The search covers the packages of OS images and the container images of layers, with their versions, and \
            the models, firmware, serial numbers and MAC addresses of hosts and their devices. A match contains \
            all words.
              corbel inventory openssl 3.0.15
              corbel inventory -A poweredge r650
            """)

    @OptionGroup var options: GlobalOptions

    @Argument(help: ArgumentHelp("The words to search for.", valueName: "word"))
    var words: [String]

    @Flag(name: [.customShort("A"), .customLong("all-namespaces")], help: "Search all projects.")
    var isForAllProjects = false

    func run(in context: CommandContext) async throws -> Int32 {
        let rows = try await context.connected(options) { try await search($0, context) }
        let keys = ["project", "cluster", "host", "match", "source"]
        let items = rows.map { row in JSONValue.object(JSONObject(zip(keys, row).map { ($0, .string($1)) }) { $1 }) }
        if rows.isEmpty {
            context.progress.event("no image, layer or host has this; pods outside layers are not searched")
        }
        let table = TextTable(["Project", "Cluster", "Host", "Match", "Source"], rows)
        context.terminal.writeResult(
            options.output.render(["items": .array(items)], text: rows.isEmpty ? "" : table.text))
        return 0
    }

    private func search(_ connection: Connection, _ context: CommandContext) async throws -> [[String]] {
        let (text, namespace) = (words.joined(separator: " "), isForAllProjects ? nil : connection.namespace)
        let hosts = try await connection.client.list(EdgeHost.self, namespace: namespace)
        var rows: [[String]] = []
        for project in namespace.map({ [$0] }) ?? Set(hosts.map(\.namespace)).sorted() {
            let found = try await SoftwareMatch.search(
                text, in: project, at: connection.server, over: connection.httpClient)
            rows += found.matches.flatMap { match in match.clusters.map { [project, $0, "", match.name, match.source] }
            }
            if found.isTruncated { context.progress.event("warning: \(project) has more matches; add a word") }
            guard !found.unlisted.isEmpty else { continue }
            context.progress.event(
                "warning: an image of \(found.unlisted.joined(separator: ", ")) has no list of packages"
            )
        }
        for host in hosts where host.inventory.hardware.searchTerms.joined(separator: "\n").matches(search: text) {
            let terms = Set(
                host.inventory.hardware.searchTerms.filter { term in words.contains { term.matches(search: $0) } })
            rows.append([
                host.namespace, host.consumerCluster ?? "", host.name, terms.sorted().joined(separator: ", "),
                "hardware",
            ])
        }
        return rows
    }
}
