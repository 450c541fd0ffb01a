/// Something that happened to an object (core/v1 Event).
public struct Event: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.core, version: "v1", kind: "Event", plural: "events", shortNames: ["ev"],
        schema: .object(
            "A report of something that happened to an object.",
            [
                "involvedObject": .objectReference("The object that the event is about."),
                "related": .objectReference("A related object."),
                "reason": .string("The reason for the event in CamelCase."),
                "message": .string("A human-readable description of the event."),
                "type": .string("Normal or Warning."),
                "action": .string("The action that was taken."),
                "count": .int32("The number of times that the event occurred."),
                "firstTimestamp": .nullableTime("When the event first occurred."),
                "lastTimestamp": .nullableTime("When the event last occurred."),
                "eventTime": .microTime("When the event occurred."),
                "reportingComponent": .string("The component that reported the event."),
                "reportingInstance": .string("The instance of the component that reported the event."),
                "source": .object(
                    "The component that reported the event.",
                    [
                        "component": .string("The name of the component."),
                        "host": .string("The host that the component runs on."),
                    ]),
                "series": .anyObject("The number of occurrences, if the event is a series."),
            ]), hasStatus: false,
        columns: columns,
        isBuiltIn: true,
        selectableFields: [
            ["involvedObject", "kind"], ["involvedObject", "namespace"], ["involvedObject", "name"],
            ["involvedObject", "uid"], ["involvedObject", "apiVersion"], ["involvedObject", "resourceVersion"],
            ["involvedObject", "fieldPath"], ["reason"], ["reportingComponent"], ["source"], ["type"],
        ])
}

extension Event {
    /// The columns that Kubernetes has. An event series has its own count and time of the last occurrence; an event
    /// of the newer form has only the time in `eventTime`.
    private static let columns: [ResourceDefinition.PrinterColumn] = [
        .init(
            "Last Seen",
            .ageOfFirst([["series", "lastObservedTime"], ["lastTimestamp"], ["firstTimestamp"], ["eventTime"]]),
            "When the event last occurred."),
        .init("Type", .field(["type"]), "Normal or Warning."),
        .init("Reason", .field(["reason"]), "The reason for the event in CamelCase."),
        .init("Object", .reference(["involvedObject"]), "The object that the event is about."),
        .init("Subobject", .field(["involvedObject", "fieldPath"]), "The part of the object.", wide: true),
        .init(
            "Source",
            .texts([
                [["source", "component"], ["reportingComponent"]], [["source", "host"], ["reportingInstance"]],
            ]), "The component that reported the event.", wide: true),
        .init("Message", .field(["message"]), "A human-readable description of the event."),
        .init(
            "First Seen", .ageOfFirst([["firstTimestamp"], ["eventTime"]]), "When the event first occurred.", wide: true
        ),
        .init(
            "Count", "integer", .firstOf([["series", "count"], ["count"]], otherwise: 1),
            "The number of times that the event occurred.", wide: true),
        .init("Name", .name, "The name of the event.", wide: true),
    ]

    /// The program that reported the event, which field selectors call `source`.
    public var reporter: String {
        let component = json["source", "component"]?.stringValue ?? ""
        return component.isEmpty ? json["reportingComponent"]?.stringValue ?? "" : component
    }
}

extension Schema {
    static func objectReference(_ description: String) -> Schema {
        .object(
            description,
            [
                "kind": .string("Its kind."), "namespace": .string("Its namespace."), "name": .string("Its name."),
                "uid": .string("Its UID."), "apiVersion": .string("Its API version."),
                "resourceVersion": .string("Its resource version."),
                "fieldPath": .string("The part of the object that is referred to."),
            ]
        ).atomic
    }
}
