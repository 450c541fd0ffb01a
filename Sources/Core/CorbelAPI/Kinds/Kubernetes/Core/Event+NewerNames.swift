/// `events.k8s.io/v1` serves the events of the core group with newer field names. The objects are the same.
extension Event {
    /// The newer field names, keyed by those of the core group. All other fields have the same name in both.
    public static let newerNames = [
        "involvedObject": "regarding", "message": "note", "reportingComponent": "reportingController",
        "source": "deprecatedSource", "count": "deprecatedCount", "firstTimestamp": "deprecatedFirstTimestamp",
        "lastTimestamp": "deprecatedLastTimestamp",
    ]

    public static let newerDefinition: ResourceDefinition = {
        var newer = definition
        newer.group = APIGroup.events
        let properties = definition.schema.properties.map { (newerNames[$0.key] ?? $0.key, $0.value) }
        newer.schema.properties = Dictionary(properties) { first, _ in first }
        newer.selectableFields = definition.selectableFields.map { path in
            [newerNames[path[0]] ?? path[0]] + path.dropFirst()
        }
        return newer
    }()
}
