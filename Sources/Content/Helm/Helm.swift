public import CorbelAPI
public import Effects
import EffectsLinux
import FoundationEssentials
public import Workers
import YAML

/// Runs the program `helm` within limits of time, memory and output, and without network access (see
/// docs/decisions/helm.md).
///
/// Failures are `StatusError`s: `invalid` if the chart or its values are at fault, `timeout`, and
/// `serviceUnavailable` if Helm is missing or was killed.
public struct Helm: Sendable {
    /// What a chart is rendered for.
    public struct Release: Sendable, Hashable {
        public var name: String
        public var namespace: String
        public var kubernetesVersion: String
        /// What the chart finds in `.Capabilities.APIVersions`; if empty, Helm's defaults.
        public var apiVersions: [String]
        public var values: JSONValue
        /// `.Release.Revision`. From 2 on, the chart is rendered for an upgrade.
        public var revision = 1
        /// What `lookup` returns, by `APIVERSION|KIND|NAMESPACE|NAME`. Other queries find nothing.
        public var lookups: JSONObject = [:]
        /// Whether `bcrypt` and `htpasswd` return a digest without a salt, which is the same in each run.
        public var omitsSalts = false

        public init(
            name: String, namespace: String, kubernetesVersion: String, apiVersions: [String] = [],
            values: JSONValue = [:]
        ) {
            self.name = name
            self.namespace = namespace
            self.kubernetesVersion = kubernetesVersion
            self.apiVersions = apiVersions
            self.values = values
        }
    }

    /// The size of the largest chart archive, and of the largest output, in bytes.
    public static let sizeLimit = 64 << 20
    /// The most queries of `lookup` that are reported for one rendering. Each takes a run of Helm.
    private static let queryLimit = 24

    private let program: String
    private let searchPath: [String]
    private let sandbox: HelmSandbox
    private let files: any FileStore
    private let random: any RandomSource

    /// - Parameters:
    ///   - program: An absolute path, or a name that is looked up in `searchPath` for every run.
    ///   - searchPath: Directories. Relative ones are ignored.
    public init(
        program: String = "helm", searchPath: [String] = [], commands: any CommandRunner, files: any FileStore,
        random: any RandomSource
    ) {
        self.program = program
        self.searchPath = searchPath.filter { $0.hasPrefix("/") }
        sandbox = HelmSandbox(commands: commands)
        self.files = files
        self.random = random
    }

    /// The `helm` beside the running executable, or else in `PATH`.
    public static let installed: Helm = {
        let own = (try? CurrentExecutable.path()).map { $0.split(separator: "/").dropLast().joined(separator: "/") }
        let path = (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":").map(String.init)
        return Helm(
            searchPath: (own.map { ["/\($0)"] } ?? []) + path, commands: SubprocessRunner(), files: LinuxFiles(),
            random: SystemRandom())
    }()

    /// The jobs that ``render(_:archive:workers:onMiss:)`` needs of its workers.
    public static let jobs = [confining, reading]

    private static let confining = WorkerJob("unpacking the chart") { input in
        let commands = SubprocessRunner(createsProcessGroups: false)
        let chart = try await ConfinedChart(package: input.blob, context: input.blobs.last ?? [], commands: commands)
        return WorkerMessage(
            JSONValue(Array(chart.omittedSchemas.prefix(100))),
            blobs: [try await chart.archive.compressed(by: commands)])
    }

    private static let reading = WorkerJob("reading the chart's objects") { input in
        let objects = JSONValue.array(try HelmOutput.objects(in: input.blob).map(\.json)).encoded
        guard objects.count <= sizeLimit else {
            throw StatusError(.invalid, "the chart renders more than \(sizeLimit >> 20) MiB")
        }
        return WorkerMessage(blobs: [objects])
    }

    /// Returns the objects of a chart as a JSON array, in Helm's order. They include hooks, except tests, and the
    /// chart's `crds/`, which are marked to be kept.
    ///
    /// - Parameters:
    ///   - archive: The packaged chart.
    ///   - workers: Unpack the archive, and parse Helm's output.
    ///   - onMiss: Receives each query of `lookup` that has found nothing, also if the chart then fails.
    /// - Returns: Also a warning for each schema that is skipped because it refers to a file or a URL.
    public func render(
        _ release: Release, archive: [UInt8], workers: Workers, onMiss: (String) -> Void = { _ in }
    ) async throws -> (objects: [UInt8], warnings: [String]) {
        var release = release
        for _ in 0..<Self.queryLimit {
            do {
                return try await renderOnce(release, archive: archive, workers: workers, reportsQueries: true)
            } catch let error as StatusError {
                guard let query = ChartContext.query(inFailure: error.message), release.lookups[query] == nil else {
                    throw error
                }
                onMiss(query)
                release.lookups[query] = [:]
            }
        }
        return try await renderOnce(release, archive: archive, workers: workers, reportsQueries: false)
    }

    private func renderOnce(
        _ release: Release, archive: [UInt8], workers: Workers, reportsQueries: Bool
    ) async throws -> (objects: [UInt8], warnings: [String]) {
        let path = try await programPath()
        let context = Array(ChartContext.template(for: release, reportsQueries: reportsQueries).utf8)
        let chart = try await workers.run(Self.confining, WorkerMessage(blobs: [archive, context]))
        let options =
            [
                "template", "--include-crds", "--values=-", "--namespace=\(release.namespace)",
                "--kube-version=\(release.kubernetesVersion)",
            ] + release.apiVersions.map { "--api-versions=\($0)" } + (release.revision > 1 ? ["--is-upgrade"] : [])
        // The values may be secret, so they are neither an argument nor a file.
        let values = Array(release.values.yamlLine.utf8)
        // So may the answers of `lookup`, which are part of the chart. They must not reach a disk.
        let hasAnswers = release.lookups.contains { $0.value != [:] }
        let output = try await withFile(chart.blob, inMemory: hasAnswers) { file in
            try await sandbox.output(of: path, options + ["--", release.name, file], input: values)
        }
        let warnings = (chart.json.stringList ?? []).map {
            "the values are not checked against \($0), because it refers to other schemas or is not JSON"
        }
        return (try await workers.run(Self.reading, WorkerMessage(blobs: [output])).blob, warnings)
    }

    /// Returns the archive of the chart in a directory, whose dependencies must be in its `charts/`.
    ///
    /// - Parameter directory: An absolute path.
    public func package(directory: String) async throws -> [UInt8] {
        try await withDirectory { destination in
            let arguments = ["package", "--destination=\(destination)", "--", directory]
            _ = try await sandbox.output(of: try await programPath(), arguments, input: [])
            let name = try await files.list(destination).first?.name ?? "chart.tgz"
            return try await files.read("\(destination)/\(name)", limit: Self.sizeLimit)
        }
    }

    private func programPath() async throws -> String {
        let candidates = program.hasPrefix("/") ? [program] : searchPath.map { "\($0)/\(program)" }
        for path in candidates {
            if let entry = try? await files.entry(at: path), entry.kind != .directory { return path }
        }
        throw StatusError(
            .serviceUnavailable,
            "charts need the program \(program), which is neither beside corbel nor in PATH: install bin/helm of "
                + "Corbel's release beside corbel")
    }

    private func withFile<Value>(
        _ archive: [UInt8], inMemory: Bool, _ body: (String) async throws -> Value
    ) async throws -> Value {
        try await withDirectory(in: inMemory ? "/dev/shm" : nil) { directory in
            let path = "\(directory)/chart.tgz"
            try await files.appendLazily(path, archive, mode: 0o600)
            return try await body(path)
        }
    }

    private func withDirectory<Value>(
        in parent: String? = nil, _ body: (String) async throws -> Value
    ) async throws -> Value {
        let parent = parent ?? ProcessInfo.processInfo.environment["TMPDIR"] ?? "/tmp"
        let directory = "\(parent)/corbel-helm-\(random.uuid())"
        try await files.makeDirectory(directory, mode: 0o700)
        let value: Value
        do {
            value = try await body(directory)
        } catch {
            try await files.remove(directory)
            throw error
        }
        try await files.remove(directory)
        return value
    }
}
