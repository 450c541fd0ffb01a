public import CorbelAPI

/// The part of each object that the rows of a table include: the query parameter `includeObject`.
public enum IncludeObject: String, Sendable, Hashable, CaseIterable {
    case none = "None"
    case metadata = "Metadata"
    case object = "Object"

    /// Parses the parameter, which defaults to `Metadata`.
    ///
    /// - Throws: ``StatusError`` of reason `BadRequest`.
    public init(parameter: String?) throws {
        guard let parameter, !parameter.isEmpty else {
            self = .metadata
            return
        }
        guard let known = Self(rawValue: parameter) else {
            let names = Self.allCases.map(\.rawValue).joined(separator: ", ")
            throw StatusError(
                .badRequest, "unrecognized includeObject value \"\(parameter)\": supported values are \(names)")
        }
        self = known
    }
}

/// Prints objects as the table that kubectl requests from servers (`meta.k8s.io/v1`, kind `Table`).
public struct TablePrinter: Sendable {
    private typealias Column = ResourceDefinition.PrinterColumn

    private static let name = Column("Name", .name, "The name of the object.")

    private let columns: [Column]
    private let now: Timestamp
    public let includeObject: IncludeObject

    /// - Parameter now: The current time, for computing ages.
    public init(definition: ResourceDefinition, now: Timestamp, includeObject: IncludeObject = .metadata) {
        let isNamed = definition.columns.contains { $0.source == .name }
        columns = isNamed ? definition.columns : [Self.name] + definition.columns
        self.now = now
        self.includeObject = includeObject
    }

    /// Returns a table of `objects`, one row each.
    ///
    /// - Parameters:
    ///   - listMetadata: The metadata of the list, such as its resourceVersion.
    ///   - includesColumns: Whether to describe the columns. A watch does so only in its first table.
    public func table(
        of objects: [Unstructured], listMetadata: JSONValue = [:], includesColumns: Bool = true
    ) -> JSONValue {
        table(ofRows: objects.map(row), listMetadata: listMetadata, includesColumns: includesColumns)
    }

    /// Returns a table of rows made by ``row(_:)``.
    public func table(
        ofRows rows: [JSONValue], listMetadata: JSONValue = [:], includesColumns: Bool = true
    ) -> JSONValue {
        [
            "apiVersion": "meta.k8s.io/v1", "kind": "Table", "metadata": listMetadata,
            "columnDefinitions": .array(includesColumns ? columns.map(Self.described) : []),
            "rows": .array(rows),
        ]
    }

    private static func described(_ column: Column) -> JSONValue {
        [
            "name": .string(column.name), "type": .string(column.type),
            "format": column.source == .name ? "name" : "", "priority": JSONValue(column.priority),
            "description": .string(column.description),
        ]
    }

    /// Returns the row of an object.
    public func row(_ object: Unstructured) -> JSONValue {
        var row: JSONValue = ["cells": .array(columns.map { cell($0, object) })]
        switch includeObject {
        case .none: break
        case .metadata: row["object"] = PartialObjectMetadata.object(object)
        case .object: row["object"] = object.json
        }
        return row
    }

    /// Returns the value of a cell. A missing field is null, for which kubectl leaves the cell empty.
    private func cell(_ column: Column, _ object: Unstructured) -> JSONValue {
        switch column.source {
        case .field(let path) where column.type == "date": age(object.json[path: path])
        case .field(let path): object.json[path: path].map { printed($0, as: column.type) } ?? .null
        case .condition(let type): object.condition(type).map { .string($0.status.rawValue) } ?? .null
        case .count(let path): JSONValue(object.json[path: path]?.elementCount ?? 0)
        case .ratio(let part, let whole): .string("\(number(part, object))/\(number(whole, object))")
        case .seconds(let path):
            object.json[path: path]?.intValue.map { .string(HumanDuration.text(.seconds($0))) } ?? "<none>"
        case .trueConditions(let words, let otherwise): .string(trueConditions(object, words, otherwise))
        case .joined(let paths): .string(paths.map { object.json[path: $0]?.stringValue ?? "" }.joined(separator: "/"))
        case .subjects(let kind): .string(subjects(of: object, kind))
        case .name: .string(object.name)
        case .reference(let path): .string(reference(object.json[path: path]))
        case .ageOfFirst(let paths): first(of: paths, in: object).map { age($0) } ?? "<unknown>"
        case .firstOf(let paths, let otherwise): first(of: paths, in: object) ?? otherwise
        case .texts(let texts):
            .string(texts.compactMap { first(of: $0, in: object)?.stringValue }.joined(separator: ", "))
        case .hostState: .string(EdgeHost(json: object.json).state.rawValue)
        case .hostSystem: EdgeHost(json: object.json).systemSummary.map { .string($0) } ?? .null
        case .clusterHealth: .string(EdgeCluster(json: object.json).healthLabel)
        case .readyHosts: .string(readyHosts(of: EdgeCluster(json: object.json)))
        }
    }

    /// Returns the first of the fields that is not null, empty or 0.
    private func first(of paths: [[String]], in object: Unstructured) -> JSONValue? {
        paths.lazy.compactMap { object.json[path: $0] }.first { !$0.isNull && $0 != "" && $0 != 0 }
    }

    private func readyHosts(of cluster: EdgeCluster) -> String { "\(cluster.readyHosts)/\(cluster.desiredHosts)" }

    private func reference(_ json: JSONValue?) -> String {
        let kind = json?["kind"]?.stringValue?.lowercased() ?? ""
        let name = json?["name"]?.stringValue ?? ""
        return name.isEmpty ? kind : "\(kind)/\(name)"
    }

    private func subjects(of object: Unstructured, _ kind: String) -> String {
        RoleBinding(object).subjects.filter { $0.kind.rawValue == kind }.map { subject in
            subject.namespace.isEmpty ? subject.name : "\(subject.namespace)/\(subject.name)"
        }.joined(separator: ", ")
    }

    private func age(_ value: JSONValue?) -> JSONValue {
        guard let value, !value.isNull else { return .null }
        guard let moment = value.stringValue.flatMap(Timestamp.init(rfc3339:)) else { return "<invalid>" }
        return .string(HumanDuration.text(now - moment))
    }

    private func trueConditions(_ object: Unstructured, _ words: [String: [String]], _ otherwise: String) -> String {
        let conditions = object.conditions.filter { $0.status == .isTrue }.map(\.type.rawValue)
        let reached = words.filter { object.json[path: $0.value].map { !$0.isNull } ?? false }.keys.sorted()
        let all = conditions + reached
        return all.isEmpty ? otherwise : all.joined(separator: ",")
    }

    private func number(_ path: [String], _ object: Unstructured) -> Int { object.json[path: path]?.intValue ?? 0 }

    private func printed(_ value: JSONValue, as type: String) -> JSONValue {
        switch value {
        case .null, .string: value
        case .bool where type == "boolean": value
        case .integer where type == "integer", .integer where type == "number", .double where type == "number": value
        case .array(let elements):
            .string(elements.map { $0.stringValue ?? $0.encodedText }.joined(separator: ","))
        default: .string(value.encodedText)
        }
    }
}

/// Objects reduced to their metadata, for clients that need nothing else (`meta.k8s.io/v1`, kind
/// `PartialObjectMetadata`).
public enum PartialObjectMetadata {
    public static func object(_ object: Unstructured) -> JSONValue {
        [
            "apiVersion": "meta.k8s.io/v1", "kind": "PartialObjectMetadata",
            "metadata": object.json["metadata"] ?? [:],
        ]
    }

    /// - Parameters:
    ///   - objects: Objects made by ``object(_:)``.
    ///   - metadata: The metadata of the list, such as its resourceVersion.
    public static func list(_ objects: [JSONValue], metadata: JSONValue) -> JSONValue {
        [
            "apiVersion": "meta.k8s.io/v1", "kind": "PartialObjectMetadataList", "metadata": metadata,
            "items": .array(objects),
        ]
    }
}
