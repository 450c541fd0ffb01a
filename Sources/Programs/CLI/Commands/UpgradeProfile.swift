import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Operations
import Planning
import Reports
import ResourceClient

/// `corbel profile upgrade`.
struct UpgradeProfile: TerminalCommand {
    static let configuration = CommandConfiguration(
        commandName: "upgrade", abstract: "Build a profile's images with all patches, and create its next version.",
        discussion: """
            The command builds the OS image again from its recipe, takes the newest patch releases of Kubernetes, \
            containerd, runc and the charts, scans the result, and creates the profile's next version. Values and \
            manifests stay as they are. If nothing is new, it creates nothing. After an interruption, run it again.

            It needs root, internet access or mirrors, and the key that has signed the profile's images. It also \
            builds the images that clusters need to catch up over several minor versions of Kubernetes.
              corbel profile upgrade starter --set-clusters
              corbel profile upgrade starter --kubernetes-version 1.37 --bundle starter.tar
            """)

    @OptionGroup var options: GlobalOptions

    @Argument(help: "The profile. The command starts from its newest version.", completion: .profiles)
    var name: String

    @Option(
        help: ArgumentHelp("The Kubernetes to go to, such as 1.37. (default: the newest patch)", valueName: "version"),
        transform: SeriesArgument.init)
    var kubernetesVersion: SeriesArgument?

    @Option(
        help: ArgumentHelp(
            "Build the steps from this Kubernetes on. (default: the oldest in the profile's clusters)",
            valueName: "version"), transform: SeriesArgument.init)
    var kubernetesFrom: SeriesArgument?

    @Flag(help: "Take the newest release of containerd, runc and each chart, and not only patch releases.")
    var latest = false

    @Option(
        help: ArgumentHelp("A recipe or a Containerfile, in place of the OS image's own.", valueName: "source"),
        completion: .file())
    var from: String?

    @Flag(help: "Create a new OS image even if no package has changed, such as for files that a Containerfile copies.")
    var rebuild = false

    @Option(
        help: ArgumentHelp("The Ed25519 private key, as PEM. (default: that of `corbel init`)", valueName: "file"),
        completion: .file())
    var key: String?

    @Flag(help: "Also set the newest version in all clusters of the profile. Their updates then await approval.")
    var setClusters = false

    @Option(
        help: ArgumentHelp("Also write a bundle of the newest version, with the advisories.", valueName: "file"),
        completion: .file())
    var bundle: String?

    @OptionGroup var mirrors: MirrorOptions

    func run(in context: CommandContext) async throws -> Int32 {
        if let bundle, try await context.files.exists(context.absolute(bundle)) {
            throw UserFacingError("--bundle: \(bundle) exists already", hint: "name a new file")
        }
        return try await context.connected(options) { connection in
            let (client, project) = (try await connection.discovering().client, connection.namespace)
            var upgrade = try await ProfileUpgrade(self, connection, context)
            let (old, next) = (upgrade.profile, try await upgrade.run())
            let newest = next ?? old
            var text = "\(old.profileName) \(old.version) is up to date.\n"
            if let next {
                _ = try await client.create(next, by: ObjectApplier.fieldManager)
                text = "Created \(old.profileName) \(next.version):\n" + upgrade.changes.map { "    \($0)\n" }.joined()
            }
            try await upgrade.finish(bundling: newest)
            let change = ProfileChange(profile: name, version: newest.version)
            let behind = upgrade.clusters.filter { cluster in
                change.patch(cluster) != nil
                    && !cluster.profiles.contains { $0.name == name && $0.version == ProfileReference.latest }
            }
            if setClusters {
                for cluster in behind { text += try await change.apply(to: cluster, with: client).line + "\n" }
            }
            if !setClusters, !behind.isEmpty {
                text +=
                    "To update its clusters, run:\n"
                    + "    corbel profile set \(name) \(newest.version) --all -n \(project)\n"
            } else if !behind.isEmpty || next != nil && !upgrade.clusters.isEmpty {
                let names = upgrade.clusters.map(\.name)
                let approval = names.count == 1 ? "approve \(names[0])" : "fleet start NAME --all"
                text +=
                    "To review and approve, run:\n    corbel plan -n \(project)\n    corbel \(approval) -n \(project)\n"
            }
            let json: JSONValue = [
                "profile": .string(old.profileName), "version": .string(newest.version), "created": .bool(next != nil),
                "changes": JSONValue(upgrade.changes),
            ]
            context.terminal.writeResult(options.output.render(json, text: text))
            return 0
        }
    }
}
