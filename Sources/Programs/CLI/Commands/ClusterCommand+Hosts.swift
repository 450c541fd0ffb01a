import ArgumentParser
import CorbelAPI
import Planning
import Reports

extension ClusterCommand {
    /// `corbel cluster add-host`.
    struct AddHost: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "add-host", abstract: "Add hosts to a cluster, and wait until they have joined.",
            discussion: """
                A control plane has one, three or five hosts. A host that would make that number even joins as a worker.
                  corbel cluster add-host shop-1 host-4
                  corbel cluster add-host kiosk host-5 host-6 --pool control-plane
                """)

        @OptionGroup var edit: ClusterEditOptions

        @Argument(help: "The cluster.", completion: .clusters)
        var cluster: String

        @Argument(help: "The hosts.", completion: .freeHosts)
        var hosts: [String]

        @OptionGroup var newHosts: NewHostOptions

        @Option(help: "The pool. (default: the cluster's only pool of workers, which is created if there is none)")
        var pool: String?

        func run(in context: CommandContext) async throws -> Int32 {
            let (question, awaits) = ("Add \(hosts.joined(separator: ", "))?", newHosts.allowUnregistered)
            return try await edit.run(question, awaitsHosts: awaits, on: cluster, in: context) { changed, _ in
                let pools = changed.pools
                let candidates = pools.filter { candidate in
                    pool.map { $0 == candidate.name } ?? (candidate.role == .worker)
                }
                if candidates.isEmpty, pool == nil {
                    return try changed.apply([.addWorkerPool("workers", hosts: hosts)])
                }
                guard candidates.count == 1 else {
                    throw UserFacingError(
                        pool.map { "\(cluster) has no pool \($0)" } ?? "\(cluster) has several pools of workers",
                        hint: "pass --pool with one of \(pools.map { $0.name }.joined(separator: ", "))")
                }
                let (changes, notice) = PoolChange.adding(hosts, to: candidates[0], among: pools)
                if let notice { context.progress.event(notice) }
                try changed.apply(changes)
            }
        }
    }

    /// `corbel cluster remove-host`.
    struct RemoveHost: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove-host", abstract: "Drain hosts, remove them from their cluster, and reset them.",
            discussion: """
                The hosts stay registered, and are free for other clusters. A control plane of five hosts \
                shrinks to three in one step, and never below three.
                  corbel cluster remove-host shop-1 host-4
                """)

        @OptionGroup var edit: ClusterEditOptions

        @Argument(help: "The cluster.", completion: .clusters)
        var cluster: String

        @Argument(help: "The hosts.", completion: .hosts)
        var hosts: [String]

        func run(in context: CommandContext) async throws -> Int32 {
            let question = "Remove \(hosts.joined(separator: ", "))?"
            return try await edit.run(question, removes: true, on: cluster, in: context) { changed, _ in
                try changed.apply(hosts.map(PoolChange.removeHost))
                let remaining = changed.pools.first { $0.role == .controlPlane }?.replicas ?? 1
                guard remaining.isMultiple(of: 2) else { return }
                throw UserFacingError(
                    "the control plane of \(cluster) would have \(remaining) hosts, but needs one, three or five",
                    hint: "to exchange a host, run `corbel cluster replace-host \(cluster) \(hosts[0]) --with HOST`"
                        + (remaining == 4 ? "; to shrink the control plane to three, remove two hosts at once" : ""))
            }
        }
    }

    /// `corbel cluster replace-host`.
    struct ReplaceHost: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "replace-host", abstract: "Let another host take the place of one in a cluster.",
            discussion: "  corbel cluster replace-host shop-1 host-2 --with host-4")

        @OptionGroup var edit: ClusterEditOptions

        @Argument(help: "The cluster.", completion: .clusters)
        var cluster: String

        @Argument(help: "The host that leaves.", completion: .hosts)
        var host: String

        @Option(help: ArgumentHelp("The host that joins.", valueName: "host"), completion: .freeHosts)
        var with: String

        func run(in context: CommandContext) async throws -> Int32 {
            try await edit.run("Replace \(host) with \(with)?", removes: true, on: cluster, in: context) { changed, _ in
                try changed.apply([.replaceHost(host, with: with)])
            }
        }
    }
}
