import ArgumentParser
import HubStorage
import Storage

/// The options for keeping the hub's registry in S3-compatible storage.
struct BucketOptions: ParsableArguments {
    @Option(
        name: .customLong("registry-bucket"),
        help: ArgumentHelp(
            "Keep the registry in S3-compatible storage: https://HOST/BUCKET[/PREFIX]. (default: the data directory)",
            valueName: "url"))
    var url: String?

    @Option(
        name: .customLong("registry-credentials"),
        help: ArgumentHelp(
            "A file with the lines AWS_ACCESS_KEY_ID=…, AWS_SECRET_ACCESS_KEY=… and optionally AWS_REGION=…. "
                + "(default: these environment variables)", valueName: "file"),
        completion: .file())
    var credentialsFile: String?

    @Option(
        name: .customLong("registry-ca"),
        help: ArgumentHelp("A PEM file with the CA of the bucket's server.", valueName: "file"), completion: .file())
    var caFile: String?

    func validate() throws {
        if let url, S3Location(url) == nil {
            // The value is not repeated, because a wrong one may contain a password.
            throw ValidationError("--registry-bucket: expected a URL of the form https://HOST/BUCKET[/PREFIX]")
        }
        guard url != nil || credentialsFile == nil && caFile == nil else {
            throw ValidationError("--registry-credentials and --registry-ca require --registry-bucket")
        }
    }

    func configuration(in context: CommandContext) -> BucketConfiguration? {
        url.flatMap { S3Location($0) }.map { location in
            BucketConfiguration(
                location, credentialsFile: credentialsFile.map { context.absolute($0) },
                caFile: caFile.map { context.absolute($0) }, environment: context.environment)
        }
    }
}
