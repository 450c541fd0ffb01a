import Bundles
import CorbelAPI
import Distributions
import Effects
import Glibc
import ImageFormat
import KubeClient
import OCI
import Operations
import PKI
import Reports
import ResourceClient
import Revisions

/// Builds the next packs of a profile's layers, with the steps of `packaging/starter/build`.
///
/// Whoever controls the hub must not get anything signed. So the recipe comes from the signed part of the image, and
/// the URLs of programs from this machine's `versions.json`.
struct ProfileUpgrade {
    let profile: ClusterProfile
    /// The clusters that use any version of the profile.
    let clusters: [EdgeCluster]
    /// One line for each layer that gets another pack.
    private(set) var changes: [String] = []

    private let command: UpgradeProfile
    private let connection: Connection
    private let context: CommandContext
    private let client: KubeClient
    private let signer: Signer
    private let work: String
    private let script: StarterScript
    private let releases: ReleaseIndex
    private let versions: [String]
    private var scan: ProjectScan
    private var oldestMinor: Int?

    init(_ command: UpgradeProfile, _ connection: Connection, _ context: CommandContext) async throws {
        let (client, project) = (try await connection.discovering().client, connection.namespace)
        let profiles = try await client.list(ClusterProfile.self, namespace: project)
        // Without a newest release, this throws the error that lists the versions.
        let profile =
            if let newest = profiles.newest(command.name) { newest } else {
                try await client.profile(command.name, in: project)
            }
        for name in [project, profile.name] + profile.layers.compactMap({ $0.pack?.name })
        where name.wholeMatch(of: #/[a-z0-9][a-z0-9.-]*/#) == nil {
            // These become paths of this machine.
            throw UserFacingError("\"\(name)\" is not a valid name")
        }
        let isForImages = command.kubernetesVersion != nil || command.from != nil || command.rebuild
        guard profile.type != .addOn || !isForImages else {
            throw UserFacingError(
                "\(command.name) is an add-on profile, which has no OS image and no Kubernetes",
                hint: "leave out --kubernetes-version, --from and --rebuild")
        }
        guard let signer = try await context.signer(command.key), let cache = context.cacheDirectory else {
            throw UserFacingError("there is no key to sign the images with", hint: "pass --key")
        }
        guard geteuid() == 0 || !profile.layers.contains(where: { $0.type == .os }) else {
            throw UserFacingError("only root can build OS images", hint: "run this command as root")
        }
        work = "\(cache)/upgrade-\(project)-\(profile.name)"
        var script = try await StarterScript("build", work: work, variables: command.mirrors.variables, context)
        try await script.use(connection, command.options, context)
        script.environment["STARTER_KEY"] = command.key.map(context.absolute)
        try await script.run(["check"])
        let scan = try await ProjectScan(isOffline: false, variables: command.mirrors.variables, connection, context)
        self.command = command
        self.connection = connection
        self.context = context
        self.client = client
        self.profile = profile
        self.signer = signer
        self.script = script
        self.scan = scan
        versions = profiles.filter { $0.profileName == profile.profileName }.map { $0.version }
        releases = try await ReleaseIndex(
            scan.report, for: [profile], in: project, client: client, registry: connection.registry)
        clusters = try await client.list(EdgeCluster.self, namespace: project).filter { cluster in
            !cluster.isDeleting && cluster.profiles.contains { $0.name == command.name }
        }
    }

    /// Returns the profile's next version, whose packs and images the hub has; `nil` if nothing is new.
    mutating func run() async throws -> ClusterProfile? {
        var next = ClusterProfile(json: profile.json.portable)
        // The OS image comes last, since it takes longest.
        for (index, layer) in profile.layers.enumerated().reversed() {
            guard let pack = layer.pack, let version = try await nextVersion(of: pack, in: layer) else { continue }
            next.layers[index].pack?.version = version
            changes.insert("\(layer.name): \(pack.name) \(pack.version) -> \(version)", at: 0)
        }
        guard var version = SemanticVersion(profile.version) else { return nil }
        while !changes.isEmpty, versions.contains(version.description) { version.patch += 1 }
        next.namespace = profile.namespace
        next.name = Pack.objectName(profile.profileName, version.description)
        next.sharedName = profile.profileName
        next.version = version.description
        // A cluster that follows the profile gets its plan at once, so images and findings have to be there first.
        let images = try await addContainerImages(of: next)
        if try await !scan.scan(further: images) { warn("plans will not say which vulnerabilities an update fixes") }
        return changes.isEmpty ? nil : next
    }

    /// Writes the bundle, if one was requested, and removes what was kept for an interruption.
    func finish(bundling newest: ClusterProfile) async throws {
        if let bundle = command.bundle {
            var options = ["--profile=\(newest.profileName):\(newest.version)"]
            options += try await baseProfiles(for: newest).map { "--profile=\($0)" }
            if let oldestMinor { options.append("--kubernetes-from=1.\(oldestMinor)") }
            if scan.report.databaseTime != nil { options.append("--advisories") }
            try await script.run(["write_bundle", context.absolute(bundle)] + options)
        }
        try await context.files.remove(work)
    }

    private func warn(_ text: String) { context.progress.event("warning: \(text)") }

    private func packs() async throws -> [Pack] { try await client.list(Pack.self, namespace: profile.namespace) }

    private mutating func nextVersion(of reference: PackReference, in layer: ProfileLayer) async throws -> String? {
        let newer = releases.newest(reference.name, after: reference.version, isPatch: !command.latest)
        // The hub imports such a pack itself.
        if reference.registry != nil {
            if !releases.knows(reference.name) { warn("the hub has no catalogue of the versions of \(reference.name)") }
            return newer
        }
        let all = try await packs()
        guard let pack = all.first(where: { $0.packName == reference.name && $0.version == reference.version }) else {
            throw UserFacingError(
                "the layer \(layer.name) names the missing pack \(reference.name) \(reference.version)")
        }
        if layer.type > .k8s {
            if let newer, pack.charts.map({ $0.name }) == [pack.packName],
                let match = pack.values.wholeMatch(of: #/pack:\n  namespace: (\S+)\n/#)
            {
                try await script.run(["add_chart", pack.packName, pack.layer.rawValue, String(match.output.1), newer])
                return newer
            }
            var own = ReleaseIndex([])
            own.add(all.filter { $0.packName == pack.packName }.map { $0.version }, of: pack.packName)
            return own.newest(pack.packName, after: pack.version, isPatch: !command.latest)
        }
        guard let values = pack.furtherValues, layer.values.firstRange(of: "uri:") == nil else {
            warn(
                "the layer \(layer.name) stays as it is: its image is not the only one of its pack, or not from a build"
            )
            return nil
        }
        guard let header = try await imageFile(of: pack)?.header, header.name == pack.packName,
            header.architecture == Architecture.local.rawValue
        else {
            throw UserFacingError(
                "the hub has no image of the pack \(pack.packName) \(pack.version) for \(Architecture.local.rawValue)",
                hint: "run this command on a machine with the hosts' architecture")
        }
        let version =
            layer.type == .os
            ? try await nextSystem(after: pack, values: values, among: all)
            : try await nextKubernetes(after: pack, values: values, among: all)
        return version == pack.version ? nil : version
    }

    private func imageFile(of pack: Pack) async throws -> ImageFile? {
        try await context.withMirror(of: connection) { try await $0.imageFile(pack.imageFile ?? "") }
    }

    // MARK: Kubernetes

    private mutating func nextKubernetes(after pack: Pack, values: String, among all: [Pack]) async throws -> String {
        guard pack.packName == Distributions.default.packName, !pack.isFIPS, let current = SemanticVersion(pack.version)
        else {
            warn(
                "\(pack.packName) stays as it is: it is not upstream's Kubernetes; use `corbel image kubernetes`"
            )
            return pack.version
        }
        guard releases.knows(ReleaseIndex.kubernetes) else {
            throw UserFacingError(
                "the releases of Kubernetes are unknown", hint: "check the network and https_proxy, or pass --mirror")
        }
        let minor = command.kubernetesVersion?.minor ?? current.minor
        guard minor >= current.minor else {
            throw UserFacingError("--kubernetes-version: 1.\(minor) is older than the profile's \(pack.version)")
        }
        var inventories: [String: ImageInventory] = [:]
        for other in all where other.packName == pack.packName {
            inventories[other.version] = try await imageFile(of: other)?.inventory()
        }
        let running = clusters.compactMap { SemanticVersion($0.kubernetesVersion ?? "", allowingV: true)?.minor }
        let oldest = command.kubernetesFrom?.minor ?? (running + [current.minor]).min() ?? minor
        let steps = stride(from: oldest + 1, to: minor, by: 1).filter {
            all.newest(pack.packName, in: "1.\($0)") == nil
        }
        var version = pack.version
        for step in steps + [minor] {
            let build = KubernetesBuild(
                of: try release(of: step, atLeast: current, isTarget: step == minor), after: pack.version,
                inventories: inventories, releases: releases, isPatch: !command.latest)
            version = build.version
            guard !build.exists else { continue }
            context.progress.event("building Kubernetes \(version)")
            // The script names this release's metrics-server in place of the one that it named before.
            let own = values.wholeMatch(of: #/metricsServer:\n  image: registry\.k8s\.io/\S+\n/#) == nil ? values : ""
            try await script.run(["add_kubernetes", version, build.containerd ?? "", build.runc ?? "", own])
        }
        if oldest < minor { oldestMinor = oldest }
        return version
    }

    private func release(of minor: Int, atLeast current: SemanticVersion, isTarget: Bool) throws -> SemanticVersion {
        if isTarget, let named = command.kubernetesVersion?.patch.flatMap({ SemanticVersion("1.\(minor).\($0)") }) {
            return named
        }
        let found = releases.latest(ReleaseIndex.kubernetes, in: "1.\(minor)").flatMap { SemanticVersion($0) }
        if minor == current.minor { return max(found ?? current, current).withBuildNumber(1) }
        guard let found else { throw UserFacingError("Kubernetes 1.\(minor) has no release") }
        return found
    }

    // MARK: The OS image

    private func nextSystem(after pack: Pack, values: String, among all: [Pack]) async throws -> String {
        guard let current = SemanticVersion(pack.version) else {
            throw UserFacingError("the version \"\(pack.version)\" of the pack \(pack.packName) takes no build number")
        }
        let number = { (build: Pack) in SemanticVersion(build.version)?.buildNumber ?? 1 }
        let builds = all.filter {
            $0.packName == pack.packName && $0.version.withoutBuildNumber == pack.version.withoutBuildNumber
        }
        let newest = builds.max { number($0) < number($1) } ?? pack
        let version = current.withBuildNumber(min(number(newest), 1 << 30) + 1).description
        let file = "\(work)/\(pack.packName)"
        // What an interrupted run has built is of use only while it is fresh, and its version still free.
        if let built = try await context.files.entry(at: "\(file).img")?.modified {
            let header = try await ImageFile.read(at: "\(file).img", files: context.files).header
            let isStale = context.time.now - built > .seconds(86_400) || header.version != version
            if isStale || command.rebuild { try await context.files.remove("\(file).json") }
        }
        let options = try await recipe(of: pack)
        context.progress.event("building the OS image with the current packages (five to ten minutes)")
        try await script.run(["build_system", pack.packName, version] + options)
        let built = try await ImageFile.read(at: "\(file).img", files: context.files).inventory()
        for known in command.rebuild ? [] : [pack, newest] {
            let other = try await imageFile(of: known)?.inventory()
            if other?.versions == built.versions, other?.recipe == built.recipe, other?.agent == built.agent,
                other?.containerfileDigest == built.containerfileDigest
            {
                return known.version
            }
        }
        try await script.run(["publish", pack.packName, values])
        return version
    }

    private func recipe(of pack: Pack) async throws -> [String] {
        var recorded: [String]?
        do {
            recorded = try await imageFile(of: pack)?.inventory(trusting: [try signer.verifier]).recipe
        } catch let error as StatusError where error.reason == .notAcceptable {
            recorded = nil
        }
        if let from = command.from {
            let source = try await context.files.exists(context.absolute(from)) ? context.absolute(from) : from
            // The base image of one recipe does not suit another.
            let kept = (recorded ?? []).filter { !$0.hasPrefix("--from=") && !$0.hasPrefix("--build-arg=BASE=") }
            recorded = ["--from=\(source)"] + kept + (recorded == nil && pack.isFIPS ? ["--fips"] : [])
        }
        guard let recorded else {
            throw UserFacingError(
                "the OS image \(pack.packName) \(pack.version) has no recipe that this key has signed",
                hint: "pass its key with --key; or name its recipe or Containerfile once, such as --from "
                    + (pack.osRelease ?? "debian-13"))
        }
        return try recorded.map { option in
            guard let name = option.wholeMatch(of: #/--build-arg=([^=]+)/#).map({ String($0.output.1) }) else {
                return option
            }
            guard let value = context.environment[name] else {
                throw UserFacingError(
                    "the recipe does not record the build argument \(name), which may be a secret",
                    hint: "set the environment variable \(name)")
            }
            return "\(option)=\(value)"
        }
    }

    // MARK: Container images

    /// An add-on profile is rendered together with the infra profile of one of its clusters, or else of the project.
    private func baseProfiles(for next: ClusterProfile) async throws -> [String] {
        guard next.type == .addOn else { return [] }
        let profiles = try await client.list(ClusterProfile.self, namespace: profile.namespace)
        let used = clusters.flatMap { $0.profiles }.compactMap { $0.profile(among: profiles) }
        let base = (used + profiles).first { $0.type != .addOn }
        return base.map { ["\($0.profileName):\($0.version)"] } ?? []
    }

    /// Copies the container images that are new with a profile's version to the hub, and returns all its images.
    private func addContainerImages(of next: ClusterProfile) async throws -> [String] {
        func revisions(of version: ClusterProfile, from minor: Int?) async throws -> [ClusterRevision] {
            var request = BundleRequest(
                profiles: try await baseProfiles(for: next), clusters: [], platforms: [], namespace: profile.namespace)
            request.draft = version
            request.oldestMinor = minor
            return try await request.resolve(with: client, planning: connection.planning) { _ in }.revisions
        }
        guard !changes.isEmpty || oldestMinor != nil else { return [] }
        let after = try await revisions(of: next, from: oldestMinor)
        let before = try await revisions(of: profile, from: nil).flatMap { $0.layers }.flatMap { $0.images }
        let added = Set(after.flatMap { $0.layers }.flatMap { $0.images }).subtracting(before)
        if !added.isEmpty { try await script.run(["add_public_images"] + added.sorted()) }
        return after.flatMap { $0.allImages }
    }
}

extension Pack {
    /// The values after those that a build writes; `nil` unless they start with those of one architecture's build.
    fileprivate var furtherValues: String? {
        let pattern = #/options:\n  (?:system|kubernetes):\n    uri: (\S+)\n(?:    arm64Uri: (\S+)\n)?/#
        guard let match = self.values.prefixMatch(of: pattern), (match.output.2 ?? match.output.1) == match.output.1
        else { return nil }
        return String(self.values[match.range.upperBound...])
    }
}
