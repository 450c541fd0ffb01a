import CloudConfig
import CorbelAPI
import Effects
import HostStorage

/// A site's user data on a CD or a USB stick with the label `cidata`, or from a ``GuestPlatform``.
struct CIDataVolume: Sendable {
    private static let mountPoint = "/run/corbel-cidata"

    let device: String
    /// The content of the file `user-data`.
    let content: [UInt8]

    /// Reads the machine's volume; `nil` if it has none. Throws `invalid` if it has several.
    static func find(files: any FileStore, commands: any CommandRunner) async throws -> CIDataVolume? {
        var devices: [Substring] = []
        for label in ["cidata", "CIDATA"] {
            let search = ["--cache-file", "/dev/null", "--output", "device", "--match-token", "LABEL=\(label)"]
            let found = try await commands.run(Command("blkid", search))
            devices += String(repairing: found.output).split(separator: "\n")
        }
        guard let device = devices.min().map(String.init) else { return nil }
        // A disk and its first partition may be the same volume.
        guard devices.allSatisfy({ $0.hasPrefix(device) }) else {
            throw EffectError(.invalid, "\(devices.joined(separator: " and ")) have the label cidata: leave only one")
        }
        try await files.makeDirectory(mountPoint, mode: 0o700)
        try await commands.output(of: "mount", ["-o", "ro", device, mountPoint])
        let content = try? await files.read("\(mountPoint)/user-data", limit: 4 << 20)
        try await commands.output(of: "umount", [mountPoint])
        return CIDataVolume(device: device, content: content ?? [])
    }

    /// Returns the site's user data merged over the installer's. Throws if either, or the result, is invalid.
    func merged(over installer: JSONValue) throws -> JSONValue {
        let header = Array("#cloud-config".utf8)
        let text = content.starts(with: header) ? Array(content.dropFirst(header.count)) : content
        // The parser's message might quote a secret.
        guard let site = try? JSONValue(parsing: text), site.objectValue != nil else {
            throw EffectError(.invalid, "\(device) has no user-data in JSON: make it with `corbel image user-data`")
        }
        let document = HostUserData.merging(site, over: installer)
        _ = try UserData(HostUserData(document).cloudConfig)
        return document
    }
}
