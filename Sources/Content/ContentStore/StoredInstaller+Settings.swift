public import APICore
import Effects
import OCI

// An installer has a file of a fixed size for the settings of a site. A download overwrites it in passing, so one
// stored ISO serves all sites, the hub keeps no token, and nobody needs tools to master an ISO.

extension StoredInstaller {
    /// The path of that file in the ISO 9660 directories, which have capital letters and versions.
    private static let settingsPath = ["CORBEL", "SITE.JSON;1"]
    private static let sectorSize: Int64 = 2048

    /// Returns the bytes of the ISO, with a site's settings in it.
    ///
    /// - Parameter trustedKeys: Public keys, in PEM, that may sign images besides those that the installer names.
    /// - Throws: `invalid` if the installer has no room for the settings.
    public func stream(
        userData: JSONValue, trustedKeys: [String], from source: any ContentSource, project: String
    ) async throws -> ByteStream {
        let repository = Repository.installers(of: project)
        let place = try await Self.placeOfSettings { range in
            var bytes: [UInt8] = []
            guard range.upperBound <= file.size else { return bytes }
            for try await chunk in try await source.readBlob(file.digest, in: repository, range: range) {
                bytes += chunk
            }
            return bytes
        }
        guard let place, place.upperBound <= file.size else {
            throw StatusError(.invalid, "the installer \(name) takes no settings: make it with `corbel image iso`")
        }
        let text = (["userData": userData, "trustedKeys": JSONValue(trustedKeys)] as JSONValue).encoded
        guard text.count <= place.count else {
            throw StatusError(
                .invalid, "the user data has \(text.count) bytes, but an installer takes only \(place.count)")
        }
        let padded = text + [UInt8](repeating: UInt8(ascii: " "), count: place.count - text.count)
        return try await source.readBlob(file.digest, in: repository, from: 0).counting(from: 0) { chunk, end in
            let start = end - Int64(chunk.count)
            let shared = place.clamped(to: start..<end)
            guard place.overlaps(start..<end) else { return chunk }
            var changed = chunk
            changed[Int(shared.lowerBound - start)..<Int(shared.upperBound - start)] =
                padded[Int(shared.lowerBound - place.lowerBound)..<Int(shared.upperBound - place.lowerBound)]
            return changed
        }
    }

    /// Follows the directories from the primary volume descriptor (ECMA-119, 8.4 and 9.1).
    private static func placeOfSettings(read: (Range<Int64>) async throws -> [UInt8]) async throws -> Range<Int64>? {
        let descriptor = try await read(16 * sectorSize..<17 * sectorSize)
        guard descriptor.count == sectorSize, descriptor.starts(with: [1] + "CD001".utf8) else { return nil }
        var place = extent(of: descriptor[156..<190])
        for name in settingsPath {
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
