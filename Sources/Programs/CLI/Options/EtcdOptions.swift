import ArgumentParser
import HubStorage

/// The options for a hub's connection to etcd.
struct EtcdOptions: ParsableArguments {
    @Option(
        name: .customLong("store-ca"), help: "A PEM file with the CA of the etcd members.",
        completion: .file())
    var caFile: String?

    @Option(
        name: .customLong("store-cert"), help: "A PEM file with the certificate that this hub presents to etcd.",
        completion: .file())
    var certificate: String?

    @Option(
        name: .customLong("store-key"), help: "A PEM file with the key of --store-cert.",
        completion: .file())
    var key: String?

    private var usesTLS: Bool { caFile != nil || certificate != nil }

    func validate() throws {
        guard (certificate == nil) == (key == nil) else {
            throw ValidationError("--store-cert and --store-key: each requires the other")
        }
    }

    /// - Throws: A `ValidationError` if the hub's objects would cross a network unencrypted.
    func validate(_ address: EtcdAddress, option: String) throws {
        guard usesTLS || address.isLocal else {
            throw ValidationError(
                "\(option): \"\(address.text)\" is not local, and the store contains the hub's keys: pass "
                    + "--store-ca, and --store-cert with --store-key")
        }
    }

    /// Returns the configuration for a cluster, with absolute paths.
    func configuration(of address: EtcdAddress, in context: CommandContext) -> EtcdConfiguration {
        EtcdConfiguration(
            address, caFile: caFile.map { context.absolute($0) },
            certificateFile: certificate.map { context.absolute($0) }, keyFile: key.map { context.absolute($0) })
    }
}
