public import CorbelAPI

/// The manager, subresource and time of a write.
public struct FieldWriter: Sendable, Hashable {
    public var manager: String
    /// The subresource that is written, such as `status`; empty for the object itself.
    public var subresource: String
    public var now: Timestamp

    public init(manager: String, subresource: String = "", now: Timestamp) {
        self.manager = manager
        self.subresource = subresource
        self.now = now
    }

    func entry(
        _ operation: ManagedFieldsEntry.Operation, _ fields: FieldSet, of object: Unstructured
    ) -> ManagedFieldsEntry {
        ManagedFieldsEntry(
            manager: manager, operation: operation, apiVersion: object.apiVersion, time: now, subresource: subresource,
            fields: fields)
    }
}

/// Maintains `metadata.managedFields`, which records the managers that have set each field.
///
/// Source: "Server-Side Apply", section "Field management", of Kubernetes' documentation.
public enum ManagedFields {
    /// The maximum number of entries for updates. Older ones share the entry of ``ancientManager``.
    public static let updateEntryLimit = 10

    static let ancientManager = "ancient-changes"
    static let managerNameLimit = 128

    /// Returns the entries of an object, without malformed ones.
    public static func entries(of object: Unstructured) -> [ManagedFieldsEntry] {
        (object.json["metadata", "managedFields"]?.arrayValue ?? []).compactMap(ManagedFieldsEntry.init(json:))
    }

    /// Returns `new` with managed fields that reflect its differences from `old`: the writer owns the fields that the
    /// write set, and their previous owners no longer do.
    ///
    /// A request may contain managed fields itself. Empty or malformed ones are ignored; `[{}]` and null reset them.
    /// A write that changes nothing leaves all times as they were.
    public static func trackUpdate(
        from old: Unstructured?, to new: Unstructured, by writer: FieldWriter, definition: ResourceDefinition
    ) -> Unstructured {
        let changes = changes(from: old, to: new, definition)
        var entries = startingEntries(old, new, writer).map { entry in
            var entry = entry
            entry.fields = entry.fields.subtracting(changes.removed)
            if entry.identity != writer.updateIdentity { entry.fields = entry.fields.subtracting(changes.written) }
            return entry
        }
        if !changes.written.isEmpty {
            let own = entries.first { $0.identity == writer.updateIdentity }?.fields ?? FieldSet()
            entries.removeAll { $0.identity == writer.updateIdentity }
            entries.append(writer.entry(.update, own.union(changes.written), of: new))
        }
        return setting(capped(entries), in: new)
    }

    /// Returns the manager of a request: the parameter `fieldManager`, or else the part of the user
    /// agent before the `/`.
    ///
    /// - Throws: ``FieldErrors`` for a name that is too long or not printable.
    public static func manager(fieldManager: String?, userAgent: String?) throws(FieldErrors) -> String {
        guard let name = fieldManager, !name.isEmpty else {
            let program = (userAgent ?? "").prefix { $0 != "/" }.onlyPrintable
            return program.isEmpty ? "unknown" : String(program.prefix(managerNameLimit))
        }
        guard name.utf8.count <= managerNameLimit else {
            throw FieldErrors([
                FieldError(.tooLong, "fieldManager", "may not be more than \(managerNameLimit) bytes")
            ])
        }
        guard name.allSatisfy(\.isPrintable) else {
            throw FieldErrors([
                .invalid("fieldManager", .string(name), "should only contain printable characters")
            ])
        }
        return name
    }

    /// Returns the differences, without fields that no manager can own.
    static func changes(from old: Unstructured?, to new: Unstructured, _ definition: ResourceDefinition) -> FieldChanges
    {
        var changes = FieldChanges(
            from: old?.json ?? [:], to: new.json, ApplySchema(definition.objectSchema))
        changes.written = owned(changes.written)
        changes.removed = owned(changes.removed)
        return changes
    }

    /// Returns the fields of the set that a manager can own. No manager owns the identity of the object, or fields
    /// that only the server sets.
    static func owned(_ fields: FieldSet) -> FieldSet {
        if fields.isEmpty { return fields }
        var result = fields
        result.isMember = false
        result[.field("apiVersion")] = FieldSet()
        result[.field("kind")] = FieldSet()
        var metadata = result[.field("metadata")]
        metadata.isMember = false
        for element in unownedMetadata { metadata[element] = FieldSet() }
        result[.field("metadata")] = metadata
        return result
    }

    private static let unownedMetadata =
        (ServerFields.metadata + ["name", "namespace", "managedFields"]).map(PathElement.field)

    /// Returns the object with these entries, except for the empty ones.
    static func setting(_ entries: [ManagedFieldsEntry], in object: Unstructured) -> Unstructured {
        let list = entries.filter { !$0.fields.isEmpty }.sorted().map(\.json)
        var result = object
        result.json["metadata", "managedFields"] = list.isEmpty ? nil : .array(list)
        return result
    }
}

extension ManagedFields {
    /// Returns the entries that a write starts from: those in the request, or else the existing ones.
    private static func startingEntries(
        _ old: Unstructured?, _ new: Unstructured, _ writer: FieldWriter
    ) -> [ManagedFieldsEntry] {
        let existing = old.map(entries) ?? []
        guard writer.subresource.isEmpty, let requested = new.json["metadata", "managedFields"] else { return existing }
        if requested.isNull || requested == [[:]] { return [] }
        let read = entries(of: new)
        return read.isEmpty || read.count != requested.arrayValue?.count ? existing : read
    }

    /// Merges the oldest entries for updates into one until the limit is met.
    private static func capped(_ entries: [ManagedFieldsEntry]) -> [ManagedFieldsEntry] {
        let live = entries.filter { !$0.fields.isEmpty }
        guard live.count > updateEntryLimit else { return live }
        let updates = live.filter { $0.operation == .update }.sorted()
        let excess = updates.count - updateEntryLimit
        guard excess > 0, var ancient = updates.first else { return live }
        // Each merge turns two entries into one.
        for entry in updates.prefix(excess + 1).dropFirst() {
            ancient.fields = ancient.fields.union(entry.fields)
            ancient.time = entry.time
        }
        ancient.manager = ancientManager
        ancient.subresource = ""
        return live.filter { $0.operation == .apply } + [ancient] + updates.dropFirst(excess + 1)
    }
}

extension FieldWriter {
    fileprivate var updateIdentity: ManagedFieldsEntry.Identity {
        ManagedFieldsEntry.Identity(manager: manager, operation: .update, subresource: subresource)
    }
}

extension Substring {
    /// The text without unprintable characters. Nearly every text is printable ASCII, which is checked
    /// without Unicode's tables.
    fileprivate var onlyPrintable: Substring {
        utf8.allSatisfy { (0x20..<0x7F).contains($0) } ? self : Substring(filter(\.isPrintable))
    }
}

extension Character {
    fileprivate var isPrintable: Bool {
        unicodeScalars.allSatisfy {
            switch $0.properties.generalCategory {
            case .control, .format, .surrogate, .privateUse, .unassigned, .lineSeparator, .paragraphSeparator: false
            default: true
            }
        }
    }
}
