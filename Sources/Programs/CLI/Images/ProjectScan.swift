import Bundles
import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import ImageBuilder
import KubeClient
import OCI
import Operations
import RegistryClient
import Reports
import ResourceClient

/// Brings a project's ScanReport up to date, with Grype on this machine (`docs/decisions/patching.md`).
struct ProjectScan: Sendable {
    private let connection: Connection
    private let context: CommandContext
    private let directory: String
    private let script: StarterScript
    private(set) var report: ScanReport

    /// Gets the releases and the scanner's database from upstream, or else those that the hub has.
    ///
    /// - Parameter variables: Those of ``MirrorOptions``.
    init(isOffline: Bool, variables: [String: String], _ connection: Connection, _ context: CommandContext) async throws
    {
        guard let cache = context.cacheDirectory else { throw UserFacingError("there is no cache", hint: "set HOME") }
        let (directory, project) = ("\(cache)/advisories", connection.namespace)
        let script = try await StarterScript("scan", work: directory, variables: variables, context)
        self.connection = connection
        self.context = context
        self.directory = directory
        self.script = script
        let client = try await connection.discovering().client
        report =
            try await client.find(ScanReport.self, namespace: project, name: ScanReport.objectName)
            ?? ScanReport(namespace: project, name: ScanReport.objectName)
        try await context.files.makeDirectory(directory, mode: 0o755)
        let isFresh = try await isOffline ? false : script.output(of: ["database"]) != nil
        if !isFresh { try await tolerating { try await $0.pullAdvisories(to: directory, files: context.files) } }
        if !isOffline { _ = try await script.output(of: ["releases"]) }
        guard try await context.files.exists("\(directory)/releases.json") else { return }
        let bytes = try await context.files.read("\(directory)/releases.json", limit: 1 << 20)
        let read = ScanReport(json: ["spec": try JSONValue(parsing: bytes)])
        report.releases = read.releases
        report.releasesTime = read.releasesTime
        if isFresh { try await tolerating { try await $0.pushAdvisories(from: directory, files: context.files) } }
    }

    /// Scans the images of the project's clusters and profiles, and stores the report.
    ///
    /// - Parameter further: The images of a profile that is about to be created.
    /// - Returns: `false` if there is no scanner or no database. The report then keeps its earlier findings.
    mutating func scan(further: [String] = []) async throws -> Bool {
        try await store()
        guard let scanner = try await Grype(in: directory, script, context) else { return false }
        let status = try await PatchStatus(of: connection.namespace, at: connection.server, over: connection.httpClient)
        let names = Set(status.images + further).sorted()
        let kept = "\(directory)/results"
        try await context.files.makeDirectory(kept, mode: 0o700)
        var images: [ScanReport.Image] = []
        for (index, name) in names.prefix(ScanReport.imageLimit).enumerated() {
            context.progress.event("[\(index + 1)/\(names.count)] scanning \(name.prefix { $0 != "@" })")
            // A scan that was interrupted has left the results that it had.
            let key = [connection.server, connection.namespace, name, scanner.databaseTime?.rfc3339 ?? ""]
            let file = "\(kept)/\(Digest(of: JSONValue(key).encoded).hexadecimal)"
            if try await !context.files.exists(file), let output = try await output(for: name, by: scanner) {
                try await context.files.writeDurably(file, output, mode: 0o600)
            }
            guard try await context.files.exists(file) else { continue }
            images.append(try await result(of: name, try await context.files.read(file, limit: Grype.outputLimit)))
        }
        report.images = images
        report.databaseTime = scanner.databaseTime
        report.scanTime = context.time.now
        try await store()
        try await context.files.remove(kept)
        return true
    }

    private func store() async throws {
        var object = Unstructured(ScanReport(namespace: report.namespace, name: report.name))
        object.spec = report.spec.objectValue == nil ? [:] : report.spec
        _ = try await connection.discovering().client.apply(object, by: "corbel-scan", force: true)
    }

    private func output(for name: String, by scanner: Grype) async throws -> [UInt8]? {
        let scratch = "\(directory)/image"
        try await context.files.remove(scratch)
        try await context.files.makeDirectory(scratch, mode: 0o700)
        let source = try await context.withMirror(of: connection) {
            try await $0.export(name, to: scratch, files: context.files)
        }
        let output: [UInt8]
        do {
            guard let source else { throw EffectError(.notFound, "the hub lacks it, or it lists no packages") }
            output = try await scanner.scan(source)
        } catch let error as EffectError {
            context.progress.event("  not scanned: \(error)")
            return nil
        }
        try await context.files.remove(scratch)
        return output
    }

    private func result(of name: String, _ output: [UInt8]) async throws -> ScanReport.Image {
        guard let findings = ScanFindings(parsing: output) else {
            throw UserFacingError("Grype's output for \(name) is not as expected", hint: "use a current Grype")
        }
        let blob = try await connection.registry.writeBlob(output, as: .bytes, in: .content(of: connection.namespace))
        var image = ScanReport.Image()
        image.name = name
        image.findings = BlobReference(digest: blob.digest.description, size: output.count)
        image.critical = findings.fixable.first(32).filter { $0.severity == .critical }.map { $0.id }
        return image
    }

    /// The hub may have no advisories, or accept only those of a signed bundle.
    private func tolerating(_ transfer: (ImageMirror) async throws -> Void) async throws {
        do {
            try await context.withMirror(of: connection, transfer)
        } catch let error as UserFacingError {
            context.progress.event("warning: \(error.message)")
        }
    }
}

/// The scanner, with the database of a directory. It makes no request of its own.
private struct Grype: Sendable {
    static let outputLimit = 16 << 20

    private let program: String
    private let directory: String
    private var providers: [String] = []
    private(set) var databaseTime: Timestamp?

    /// Returns `nil` without the program or the database.
    init?(in directory: String, _ script: StarterScript, _ context: CommandContext) async throws {
        let archive = "\(directory)/database.tar.zst"
        guard try await context.files.exists(archive), let program = try await script.output(of: ["scanner"]) else {
            return nil
        }
        self.program = program
        self.directory = directory
        context.progress.event("unpacking the scanner's database")
        try await context.files.writeDurably("\(directory)/template", Array(ScanFindings.template.utf8), mode: 0o644)
        _ = try await run(["db", "import", archive])
        let status = try JSONValue(parsing: try await run(["db", "status", "--output=json"]))
        databaseTime = Timestamp(rfc3339: status["built"]?.stringValue ?? "")
        let listed = try JSONValue(parsing: try await run(["db", "providers", "--output=json"]))
        providers = (listed.arrayValue ?? []).compactMap { $0["name"]?.stringValue }
    }

    /// Returns the lines of `ScanFindings.template`. Throws `EffectError` if the image cannot be judged.
    func scan(_ source: ImageMirror.ScanSource) async throws -> [UInt8] {
        let options = ["--by-cve", "--output=template", "--template=\(directory)/template"]
        switch source {
        case .layout(let path): return try await run(["oci-dir:\(path)"] + options)
        case .billOfMaterials(let path, let distribution):
            // Grype reports nothing for a distribution that it has no advisories of.
            if let distribution, !providers.contains(where: { distribution.hasPrefix($0) }) {
                throw EffectError(.notFound, "the scanner's database has no advisories for \(distribution)")
            }
            return try await run(["sbom:\(path)"] + options)
        }
    }

    private func run(_ arguments: [String]) async throws -> [UInt8] {
        let settings = [
            "GRYPE_DB_CACHE_DIR": "\(directory)/database", "GRYPE_DB_AUTO_UPDATE": "false",
            "GRYPE_DB_VALIDATE_AGE": "false", "GRYPE_CHECK_FOR_APP_UPDATE": "false", "HOME": directory,
            "TMPDIR": directory,
        ]
        let command = Command(
            program, arguments, environment: Command.plainEnvironment.merging(settings) { $1 },
            workingDirectory: directory,
            outputLimit: Self.outputLimit, timeout: .seconds(3600))
        let output = Array(try await RequiredTools(commands: SubprocessRunner()).run(command).utf8)
        guard output.count < Self.outputLimit else { throw EffectError(.tooLarge, "its findings exceed 16 MiB") }
        return output
    }
}
