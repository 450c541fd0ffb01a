import Components
import CorbelAPI
import Distributions
import Effects
import HostStorage
import Logging
import PKI

/// Keeps a copy of the CAs and keys that a cluster's hosts share, and puts it in the place of a file that is damaged.
/// Nothing can create these again, and a site may have them on a single host.
struct SharedKeysController: Component {
    let name = "shared keys"
    let deadline = PassDeadline.longWork
    let interval: Duration? = .seconds(30)

    let executor: ActionExecutor

    func reconcile() async throws {
        let (files, logger) = (executor.effects.files, executor.logger)
        try await executor.exclusively {
            let source = try await files.installedDistribution().joinMaterial
            for file in source.controlPlaneFiles where !file.isOptional {
                let path = "\(source.directory)/\(file.path)"
                try await RecoverableFile(path, files: files).repair(mode: UInt16(file.mode), logger: logger) {
                    try Self.check($0, at: path)
                }
            }
        }
    }

    /// Throws if the content of a file is damaged.
    static func check(_ content: [UInt8], at path: String) throws {
        let blocks = PEM(bytes: content).blocks
        if path.hasSuffix(".json") {
            _ = try JSONValue(parsing: content)
        } else if path.hasSuffix(".crt") {
            _ = try CertificateInfo.roots(in: PEM(bytes: content))
        } else if path.hasSuffix(".key") {
            _ = try PrivateKey(pem: blocks.last ?? PEM(text: ""))
        } else if content.isEmpty || content.contains(0) {
            throw StatusError(.invalid, "the file is empty, or is no text")
        }
    }
}
