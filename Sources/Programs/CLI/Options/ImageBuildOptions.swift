import ArgumentParser

/// The options of the commands that build an image file.
struct ImageBuildOptions: ParsableArguments, Sendable {
    @Option(
        help: ArgumentHelp(
            "The Ed25519 private key that signs the image, as PEM. (default: that of `corbel init`)",
            valueName: "file"),
        completion: .file())
    var key: String?

    @Option(
        help: ArgumentHelp(
            "The file to write, which must not exist. Its pack is written beside it. (default: NAME-VERSION.img)",
            valueName: "file"),
        completion: .file())
    var out: String?

    @Flag(help: "Mark the pack as a FIPS build. An OS image also boots in FIPS mode, and restricts sshd.")
    var fips = false

    @Flag(help: "Only write the files, and do not connect to a hub.")
    var noPush = false

    @Flag(help: ArgumentHelp("For the lab's hosts: without a kernel, and compressed with lz4.", visibility: .private))
    var forContainers = false
}
