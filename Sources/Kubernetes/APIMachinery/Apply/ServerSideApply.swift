public import CorbelAPI

/// Server-side apply: a manager declares all fields that it wants to set, and the server works out the change.
///
/// Source: "Server-Side Apply" of Kubernetes' documentation.
public enum ServerSideApply {
    static let beforeFirstApply = "before-first-apply"

    /// Returns the object after the apply, with its managed fields. Equal to `live` if the apply changes nothing.
    ///
    /// Fields that the manager applied before and now omits are removed, unless another manager owns them. The result
    /// still has to be defaulted, validated and prepared for the write.
    ///
    /// - Parameters:
    ///   - configuration: All fields that the manager wants to set. Through `/status` only the status counts,
    ///     otherwise everything but the status of kinds that have that subresource.
    ///   - live: The current object, or `nil` to create one.
    ///   - force: Whether to take fields away from their owners instead of reporting a conflict.
    /// - Throws: ``StatusError``: `Conflict` with one `FieldManagerConflict` cause per field, `BadRequest` for a
    ///   configuration with managed fields, `Invalid` for a list whose elements cannot be told apart.
    public static func apply(
        _ configuration: Unstructured, to live: Unstructured?, by writer: FieldWriter, force: Bool,
        definition: ResourceDefinition
    ) throws -> Unstructured {
        try check(configuration, against: live, definition)
        let applied = relevantPart(of: configuration, writer, definition)
        let problems = definition.objectSchema.identityProblems(in: applied.json)
        guard problems.isEmpty else { throw StatusError.invalid(definition.groupKind, configuration.name, problems) }
        return try ApplyOperation(applied, live, writer, definition).result(force: force)
    }

    private static func check(
        _ configuration: Unstructured, against live: Unstructured?, _ definition: ResourceDefinition
    ) throws {
        let managedFields = configuration.json["metadata", "managedFields"] ?? .null
        guard managedFields.isNull || managedFields == [] else {
            throw StatusError(.badRequest, "metadata.managedFields must be nil", name: configuration.name)
        }
        let preconditions = Preconditions(replacing: configuration)
        if let live {
            try ObjectWriting.check(preconditions, of: live, definition: definition)
        } else if preconditions != Preconditions() {
            throw StatusError.conflict(
                definition.groupResource, configuration.name,
                "uid or resourceVersion is set, but the object does not exist")
        }
    }

    /// Returns the configuration without fields that only the server sets, and without those that cannot be written
    /// through this path.
    private static func relevantPart(
        of configuration: Unstructured, _ writer: FieldWriter, _ definition: ResourceDefinition
    ) -> Unstructured {
        var part = configuration
        if writer.subresource == "status" {
            part.json = configuration.json["status"].map { ["status": $0] } ?? [:]
            return part
        }
        if definition.hasStatus { part.json["status"] = nil }
        for name in ServerFields.metadata + ["managedFields"] { part.json["metadata", name] = nil }
        return part
    }
}

/// One apply, step by step.
private struct ApplyOperation {
    let applied: Unstructured
    let live: Unstructured?
    let writer: FieldWriter
    let definition: ResourceDefinition
    let schema: ApplySchema
    /// The fields that the manager owns after the apply.
    let appliedFields: FieldSet
    /// The fields that the manager owned before.
    let formerFields: FieldSet
    let otherEntries: [ManagedFieldsEntry]

    init(_ applied: Unstructured, _ live: Unstructured?, _ writer: FieldWriter, _ definition: ResourceDefinition) {
        self.applied = applied
        self.live = live
        self.writer = writer
        self.definition = definition
        schema = ApplySchema(definition.objectSchema)
        appliedFields = ManagedFields.owned(schema.fieldSet(of: applied.json))
        let own = ManagedFieldsEntry.Identity(
            manager: writer.manager, operation: .apply, subresource: writer.subresource)
        let entries = live.map { Self.entries(of: $0, writer, definition) } ?? []
        formerFields = entries.first { $0.identity == own }?.fields ?? FieldSet()
        otherEntries = entries.filter { $0.identity != own }.map(Self.withoutAdoptedSpec)
    }

    /// A restored hub adopts the spec that a site has. Users have written that, and their next apply must not conflict.
    private static func withoutAdoptedSpec(_ entry: ManagedFieldsEntry) -> ManagedFieldsEntry {
        guard entry.manager == EdgeCluster.controllerName, entry.operation == .update else { return entry }
        var kept = entry
        kept.fields[.field("spec")] = FieldSet()
        return kept
    }

    /// Returns the entries of the live object. An object without known entries is owned entirely by the manager
    /// `before-first-apply`, so that an apply does not change it without a conflict.
    private static func entries(
        of live: Unstructured, _ writer: FieldWriter, _ definition: ResourceDefinition
    ) -> [ManagedFieldsEntry] {
        let known = ManagedFields.entries(of: live)
        guard known.isEmpty else { return known }
        let schema = ApplySchema(definition.objectSchema)
        let everything = ManagedFields.owned(schema.fieldSet(of: live.json, containers: true))
        var initialWriter = writer
        initialWriter.manager = ServerSideApply.beforeFirstApply
        initialWriter.subresource = ""
        return [initialWriter.entry(.update, everything, of: live)]
    }

    func result(force: Bool) throws -> Unstructured {
        let merged = merged()
        let changes = ManagedFields.changes(from: live, to: merged, definition)
        var contested = changes.written
        if !force { contested = contested.subtracting(ClientSideApply.migratableFields(of: live, to: writer, schema)) }
        let conflicts = otherEntries.sorted().map {
            ApplyConflict(owner: $0, fields: $0.fields.intersection(contested))
        }.filter { !$0.fields.isEmpty }
        guard force || conflicts.isEmpty else {
            throw ApplyConflict.error(conflicts)
        }
        if let live, isUnchanged(merged, live) { return live }
        let others = otherEntries.map { entry in
            var entry = entry
            entry.fields = entry.fields.subtracting(changes.written).subtracting(changes.removed)
            return entry
        }
        var result = ManagedFields.setting(others + [writer.entry(.apply, appliedFields, of: merged)], in: merged)
        ClientSideApply.record(applied, in: &result, by: writer)
        return result
    }

    private func isUnchanged(_ merged: Unstructured, _ live: Unstructured) -> Bool {
        merged == live && appliedFields == formerFields
    }

    private func merged() -> Unstructured {
        let base = live ?? Unstructured(json: [:])
        let merged = schema.merge(applied.json, into: base.json)
        let kept = otherEntries.reduce(appliedFields) { $0.union($1.fields) }
        let pruned = schema.remove(formerFields, keeping: kept.union(.leaf), from: merged) ?? merged
        return Unstructured(json: pruned)
    }
}

extension EdgeCluster {
    /// The name of the hub's reconciler of this kind, which is also its field manager.
    public static let controllerName = "edge-cluster"
}
