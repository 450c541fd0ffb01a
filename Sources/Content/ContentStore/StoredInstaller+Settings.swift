public import APICore
import Effects
import OCI

// An installer has a file of a fixed size for the settings of a site. A download overwrites it in passing, so one
// stored ISO serves all sites, the hub keeps no token, and nobody needs tools to master an ISO.

/// A stored installer with the settings of a site or of one machine.
public struct InstallerCopy: Sendable {
    fileprivate let file: Descriptor
    fileprivate let source: any ContentSource
    fileprivate let repository: Repository
    fileprivate var patches: [(place: Range<Int64>, bytes: [UInt8])] = []

    /// The size of the ISO in bytes.
    public var size: Int64 { file.size }

    /// Returns the bytes of the ISO in a range that is not empty.
    public func read(_ range: Range<Int64>) async throws -> ByteStream {
        try await source.readBlob(file.digest, in: repository, range: range).counting(from: range.lowerBound) {
            [patches] chunk, end in
            let start = end - Int64(chunk.count)
            var changed = chunk
            for (place, bytes) in patches where place.overlaps(start..<end) {
                let shared = place.clamped(to: start..<end)
                changed[Int(shared.lowerBound - start)..<Int(shared.upperBound - start)] =
                    bytes[Int(shared.lowerBound - place.lowerBound)..<Int(shared.upperBound - place.lowerBound)]
            }
            return changed
        }
    }

    /// Overwrites a file of the installer's directory.
    ///
    /// - Parameter name: Its name in ISO 9660, which has capital letters and a version.
    /// - Returns: `false` if there is no such file.
    fileprivate mutating func overwrite(
        _ name: String, with text: [UInt8], padding: Unicode.Scalar
    ) async throws -> Bool {
        let place = try await StoredInstaller.place(of: ["CORBEL", name]) { [self] range in
            var bytes: [UInt8] = []
            guard range.upperBound <= size else { return bytes }
            for try await chunk in try await read(range) { bytes += chunk }
            return bytes
        }
        guard let place, place.upperBound <= size else { return false }
        guard text.count <= place.count else {
            throw StatusError(
                .invalid, "the user data has \(text.count) bytes, but an installer takes only \(place.count)")
        }
        patches.append((place, text + [UInt8](repeating: UInt8(ascii: padding), count: place.count - text.count)))
        return true
    }
}

extension StoredInstaller {
    private static let sectorSize: Int64 = 2048

    /// Returns the bytes of the ISO, with a site's settings in it.
    public func stream(
        userData: JSONValue, trustedKeys: [String], from source: any ContentSource, project: String
    ) async throws -> ByteStream {
        try await copy(userData: userData, trustedKeys: trustedKeys, from: source, project: project).read(0..<file.size)
    }

    /// Returns the installer with settings.
    ///
    /// - Parameters:
    ///   - trustedKeys: Public keys, in PEM, that may sign images besides those that the installer names.
    ///   - installationID: A UUID, if the installer may replace an installed host. The new disk gets this ID, and the
    ///     installer replaces no disk that has it, so it does not matter how often the machine starts the installer.
    ///   - isInMemory: Whether GRUB loads the installer's files, because Linux will not see the medium.
    /// - Throws: `invalid` if the installer has no room for the settings.
    public func copy(
        userData: JSONValue, trustedKeys: [String], installationID: String? = nil, isInMemory: Bool = false,
        from source: any ContentSource, project: String
    ) async throws -> InstallerCopy {
        var copy = InstallerCopy(file: file, source: source, repository: .installers(of: project))
        var site: JSONValue = ["userData": userData, "trustedKeys": JSONValue(trustedKeys)]
        site["installationID"] = installationID.map { .string($0) }
        guard try await copy.overwrite("SITE.JSON;1", with: site.encoded, padding: " ") else {
            throw StatusError(.invalid, "the installer \(name) takes no settings: make it with `corbel image iso`")
        }
        guard installationID != nil || isInMemory else { return copy }
        let block =
            "# GRUB Environment Block\ninstallation_id=\(installationID ?? "")\nin_memory=\(isInMemory ? "1" : "")\n"
        guard try await copy.overwrite("SITE.ENV;1", with: Array(block.utf8), padding: "#") else {
            throw StatusError(
                .invalid,
                "the installer \(name) can neither start from the network nor replace a host: make it with this "
                    + "version of `corbel image iso`, and without Secure Boot")
        }
        return copy
    }

    /// Follows the directories from the primary volume descriptor (ECMA-119, 8.4 and 9.1).
    fileprivate static func place(
        of path: [String], read: (Range<Int64>) async throws -> [UInt8]
    ) async throws -> Range<Int64>? {
        let descriptor = try await read(16 * sectorSize..<17 * sectorSize)
        guard descriptor.count == sectorSize, descriptor.starts(with: [1] + "CD001".utf8) else { return nil }
        var place = extent(of: descriptor[156..<190])
        for name in path {
            guard !place.isEmpty, place.count <= 1 << 20, let next = entry(name, in: try await read(place)) else {
                return nil
            }
            place = next
        }
        return place.count <= 1 << 20 ? place : nil
    }

    private static func entry(_ name: String, in directory: [UInt8]) -> Range<Int64>? {
        var rest = directory[...]
        while let length = rest.first {
            // Zeros fill the end of each sector.
            let record = rest.prefix(max(1, Int(length)))
            rest = rest.dropFirst(record.count)
            guard record.count > 33 else { continue }
            if record.dropFirst(33).prefix(Int(record[record.startIndex + 32])).elementsEqual(name.utf8) {
                return extent(of: record)
            }
        }
        return nil
    }

    private static func extent(of record: ArraySlice<UInt8>) -> Range<Int64> {
        func number(at offset: Int) -> Int64 {
            record.dropFirst(offset).prefix(4).reversed().reduce(0) { $0 << 8 | Int64($1) }
        }
        return number(at: 2) * sectorSize..<number(at: 2) * sectorSize + number(at: 10)
    }
}
