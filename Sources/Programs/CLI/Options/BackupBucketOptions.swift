import ArgumentParser
import Effects
import HubStorage
import PKI
import Reports
import Storage

/// The options for backups of a hub that are in S3-compatible storage.
struct BackupBucketOptions: ParsableArguments {
    @Option(
        name: .customLong("bucket-credentials"),
        help: ArgumentHelp(
            "A file with the lines AWS_ACCESS_KEY_ID=…, AWS_SECRET_ACCESS_KEY=… and optionally AWS_REGION=…, for the "
                + "bucket of the backups.", valueName: "file"),
        completion: .file())
    var credentialsFile: String?

    @Option(
        name: .customLong("bucket-ca"),
        help: ArgumentHelp("A PEM file with the CA of that bucket's server.", valueName: "file"), completion: .file())
    var caFile: String?

    /// Opens the directory or the bucket at a path or a URL.
    func storage(at place: String, in context: CommandContext) async throws -> BackupStorage {
        guard place.contains("://") else {
            guard credentialsFile == nil, caFile == nil else {
                throw UserFacingError("--bucket-credentials and --bucket-ca: can only be used with the URL of a bucket")
            }
            return BackupStorage(directory: context.absolute(place), files: context.files)
        }
        guard let location = S3Location(place) else { throw Self.malformedURL }
        let bucket = BucketConfiguration(
            location, credentialsFile: credentialsFile.map(context.absolute), caFile: caFile.map(context.absolute),
            environment: context.environment)
        return try await BackupStorage(bucket, files: context.files, time: context.time)
    }

    /// Splits the path or the URL of a file into its name and its storage.
    func file(at place: String, in context: CommandContext) async throws -> (name: String, storage: BackupStorage) {
        if place.contains("://"), S3Location(place) == nil { throw Self.malformedURL }
        let start = place.lastIndex(of: "/").map(place.index(after:)) ?? place.startIndex
        guard start < place.endIndex else { throw UserFacingError("\"\(place)\" lacks the name of a file") }
        return (String(place[start...]), try await storage(at: String(place[..<start]), in: context))
    }

    /// Finds an existing backup. The error names the newest ones, if `place` is their directory or bucket.
    func backup(at place: String, in context: CommandContext) async throws -> (name: String, storage: BackupStorage) {
        if let found = try? await file(at: place, in: context), try await found.storage.contains(found.name) {
            return found
        }
        let names = try await storage(at: place, in: context).names().suffix(5).reversed()
        throw UserFacingError(
            names.isEmpty ? "there is no backup at \(place)" : "\(place) is a directory of backups",
            hint: names.isEmpty
                ? "name a file that `corbel backup` has written"
                : "name one of its files: \(names.joined(separator: ", "))")
    }

    /// The value is not repeated, because a wrong one may contain a password.
    private static var malformedURL: UserFacingError {
        UserFacingError("expected a URL of the form https://HOST/BUCKET[/PREFIX], and for one backup then /FILE")
    }
}

extension RecoveryKeyOption {
    /// Returns a restore with the key of the option, or else with that of a data directory.
    func restore(dataDirectory: String, in context: CommandContext) async throws -> HubRestore {
        var option = self
        let own = "\(context.absolute(dataDirectory))/\(RecoveryKey.path)"
        if file == nil, (try? await context.files.exists(own)) == true { option.file = own }
        guard let key = try await option.read(in: context) else {
            throw UserFacingError(
                "--recovery-key: is required, because backups are encrypted",
                hint: "name the file \(RecoveryKey.fileName) that was saved at setup, or the hub's \(RecoveryKey.path)")
        }
        return HubRestore(key: key, files: context.files, time: context.time, random: context.random) {
            [progress = context.progress] in progress.event($0)
        }
    }
}
