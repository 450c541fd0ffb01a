// The schemas of values that several kinds share.
extension Schema {
    /// A version as defined by semver.org, without a leading `v`.
    static func semanticVersion(_ description: String) -> Schema {
        let number = "(0|[1-9][0-9]*)"
        let identifier = "(\(number)|[0-9]*[A-Za-z-][0-9A-Za-z-]*)"
        let build = "[0-9A-Za-z-]+"
        return Schema(.string, description).matching(
            #"^\#(number)(\.\#(number)){2}(-\#(identifier)(\.\#(identifier))*)?(\+\#(build)(\.\#(build))*)?$"#,
            "a semantic version such as 1.2.3 or 1.2.3-rc.1, without a leading v"
        ).length(5...128)
    }

    /// `host:port` of an API server. It is validated because users' programs connect to it, whatever its source.
    public static func serverEndpoint(_ description: String) -> Schema {
        Schema(.string, description).matching(
            #"^([0-9A-Za-z]([-.0-9A-Za-z]*[0-9A-Za-z])?|\[[0-9A-Fa-f:.]+\]):[0-9]{1,5}$"#,
            "a host and its port, such as 192.0.2.7:6443 or [2001:db8::7]:6443"
        )
        .length(3...300)
    }

    static let labelSelector = Schema.object(
        "Selects objects by their labels (metav1 LabelSelector).",
        [
            "matchLabels": .strings("The required labels and their values."),
            "matchExpressions": .array(
                "Further requirements, all of which must be met.",
                of: .object(
                    "A requirement.", required: ["key", "operator"],
                    [
                        "key": .string("The label's key."),
                        "operator": .string(
                            "The relation between the label and the values.",
                            oneOf: ["In", "NotIn", "Exists", "DoesNotExist"]),
                        "values": .array("The values.", of: Schema(.string)),
                    ])),
        ]
    ).atomic
}
