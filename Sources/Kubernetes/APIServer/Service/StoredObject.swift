public import CorbelAPI
import ResourceStore

/// The format of objects in the store, and its limits, which ensure that every stored object can be read again.
///
/// An object is stored as the JSON that clients receive, except for its resourceVersion, which is the revision
/// of the write:
///
///     {"metadata":{"name":…},"apiVersion":…,"kind":…,…}
///
/// The metadata comes first, so that the resourceVersion can be inserted after a fixed prefix. Serving an object only
/// copies bytes, without decoding or encoding.
///
/// What clients must not receive (see `Unstructured.visible`) stands between two tabs, and the bytes of such an
/// object end with a third. They are white space to a JSON parser, and occur nowhere else. Line feeds would break the
/// watches of a hub of 0.1.0 on the same store, which copies the bytes into a line.
enum StoredObject {
    /// The maximum size of an object, in bytes. The limit is that of Kubernetes: etcd accepts writes of up to 1.5
    /// MiB, keys included, and objects of the hub may have to move to a site.
    static let byteLimit = 1_500_000

    /// The limit for a write that has to leave room for the status, and for whatever else the hub adds later.
    static let byteLimitOfUsers = 1_200_000
    /// The limit for objects that are being deleted. It is a little higher, so that there is always room for the
    /// deletion timestamp and for removing a finalizer.
    static let byteLimitOfDeleted = 1_560_000

    /// The maximum nesting depth of an object. Lists, tables and events add a few levels, and the clients that read
    /// them have the limits of `JSONLimits`.
    static let depthLimit = JSONLimits().depth - 16

    fileprivate static let prefix = Array(#"{"metadata":{"#.utf8)
    fileprivate static let mark = UInt8(ascii: "\t")

    /// Returns the bytes to store.
    ///
    /// - Throws: `requestEntityTooLarge` or `invalid` if the object exceeds the limits.
    static func encode(
        _ object: Unstructured, _ definition: ResourceDefinition, leavesRoom: Bool = false
    ) throws -> [UInt8] {
        guard !object.json.isDeeper(than: depthLimit) else {
            throw StatusError(
                .invalid,
                "\(definition.groupResource) \"\(object.name)\" exceeds the limit of \(depthLimit) levels of "
                    + "nesting, including the managedFields that mirror it",
                group: definition.group, kind: definition.kind, name: object.name)
        }
        let bytes = encode(object)
        let limit = object.isDeleting ? byteLimitOfDeleted : leavesRoom ? byteLimitOfUsers : byteLimit
        guard bytes.count <= limit else {
            throw StatusError(
                .requestEntityTooLarge,
                "\(definition.groupResource) \"\(object.name)\" is too large: \(bytes.count) bytes, including its "
                    + "managedFields, exceed the limit of \(limit) bytes",
                group: definition.group, kind: definition.kind, name: object.name)
        }
        return bytes
    }

    fileprivate static func encode(_ object: Unstructured) -> [UInt8] {
        var metadata = object.visible.json["metadata"] ?? [:]
        let hidden = object.annotation(LastChange.annotation)
        if metadata["resourceVersion"] != nil { metadata["resourceVersion"] = nil }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(4096)
        bytes += #"{"metadata":"#.utf8
        if let hidden { encode(metadata, hiding: hidden, into: &bytes) } else { metadata.encode(into: &bytes) }
        for (key, value) in object.json.objectValue ?? [:] where key != "metadata" {
            bytes.append(UInt8(ascii: ","))
            JSONValue.string(key).encode(into: &bytes)
            bytes.append(UInt8(ascii: ":"))
            value.encode(into: &bytes)
        }
        bytes.append(UInt8(ascii: "}"))
        if hidden != nil { bytes.append(mark) }
        // Copy the bytes to drop the spare capacity, which the store and its watches would keep otherwise.
        return Array(bytes[...])
    }

    /// Appends metadata that ends with the annotations, so that the hidden one is in a single range of bytes.
    private static func encode(_ metadata: JSONValue, hiding lastChange: String, into bytes: inout [UInt8]) {
        var rest = metadata
        rest["annotations"] = nil
        bytes += rest.encoded.dropLast()
        let member = "\"\(LastChange.annotation)\":\(JSONValue.string(lastChange).encodedText)"
        if let others = metadata["annotations"] {
            bytes += #","annotations":"#.utf8
            bytes += others.encoded.dropLast()
            bytes += "\t,\(member)\t}}".utf8
        } else {
            bytes += "\t,\"annotations\":{\(member)}\t}".utf8
        }
    }
}

extension StoreEntry {
    /// Returns the object in the entry.
    ///
    /// - Throws: `internalError`, naming the key, if the bytes are not an object. This happens only if the store is
    ///   corrupt or another program writes to it.
    func decoded() throws -> Unstructured {
        do {
            var object = Unstructured(json: try JSONValue(parsing: value))
            object.resourceVersion = revision.resourceVersion
            return object
        } catch let error as JSONError {
            throw StatusError(.internalError, "the object stored under \(key) cannot be read: \(error)")
        }
    }

    /// Returns the object with only these fields of its metadata. The metadata comes first in the stored bytes, and
    /// the rest is not parsed.
    ///
    /// - Throws: The errors of ``decoded()``.
    func decodedMetadata(_ names: Set<String>) throws -> Unstructured {
        guard hasMetadataPrefix else { return try decoded() }
        do {
            let metadata = try JSONObject(beginning: value[(StoredObject.prefix.count - 1)...], only: names)
            return Unstructured(json: ["metadata": .object(metadata)])
        } catch {
            return try decoded()
        }
    }

    private var hasMetadataPrefix: Bool {
        let prefix = StoredObject.prefix
        return value.count > prefix.count && value[prefix.count] == UInt8(ascii: "\"") && value.starts(with: prefix)
    }

    /// The name of the object: the last part of the key.
    var name: String {
        let bytes = key.text.utf8
        let start = bytes.lastIndex(of: UInt8(ascii: "/")).map { bytes.index(after: $0) } ?? bytes.startIndex
        return String(key.text[start...])
    }

    /// Returns the object as clients receive it.
    ///
    /// - Parameter revision: The resourceVersion to report instead of the entry's own: that of the object's removal.
    /// - Throws: The errors of ``decoded()``, if the bytes have another format.
    func served(at revision: StoreRevision? = nil) throws -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(value.count + 48)
        try serve(into: &bytes, at: revision)
        return bytes
    }

    /// Appends the object, as clients receive it, to `bytes`.
    func serve(into bytes: inout [UInt8], at revision: StoreRevision? = nil) throws {
        guard hasMetadataPrefix else {
            // Another program or an older version has written the entry.
            var object = try decoded().visible
            if let revision { object.resourceVersion = revision.resourceVersion }
            bytes += object.json.encoded
            return
        }
        let prefix = StoredObject.prefix
        bytes += prefix
        bytes += #""resourceVersion":""#.utf8
        bytes += (revision ?? self.revision).resourceVersion.utf8
        bytes += #"","#.utf8
        let rest = value[prefix.count...]
        let parts = rest.last == StoredObject.mark ? rest.split(separator: StoredObject.mark) : [rest]
        for (index, part) in parts.enumerated() where index != 1 { bytes += part }
    }
}

extension Unstructured {
    /// The object as a store has it, whatever its size. Only for changes to a store from which nothing serves.
    public var storedBytes: [UInt8] { StoredObject.encode(self) }

    /// The object without its `LastChange`, which only clients in the server's process receive.
    ///
    /// Tools such as Terraform compare an object with what they have written. An annotation that changes with each
    /// write would fail their updates.
    var visible: Unstructured {
        guard annotation(LastChange.annotation) != nil else { return self }
        var object = self
        object.lastChange = nil
        return object
    }
}
