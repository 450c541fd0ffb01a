/// The schemas of fields that Cluster API (v1beta2) defines and Corbel stores without interpreting them.
enum UpstreamSchemas {
    static func gates(_ description: String) -> Schema {
        .array(
            description,
            of: .object(
                "A gate.",
                [
                    "conditionType": .string("The type of the condition."),
                    "polarity": .string("Whether True is the good status.", oneOf: ["Positive", "Negative"]),
                ]))
    }

    static let failureDomains = Schema.array(
        "The failure domains of the cluster.",
        of: .object(
            "A failure domain.",
            [
                "name": .string("The name of the failure domain."),
                "controlPlane": .boolean("Whether the failure domain is suitable for control-plane machines."),
                "attributes": .strings("Attributes that the infrastructure provider defines."),
            ]))

    static let machineNaming = Schema.object(
        "How machines are named.", ["template": .string("A Go template for the names.")])

    static let deploymentRemediation = Schema.object(
        "How failed machines are replaced.",
        ["maxInFlight": Schema(.intOrString, "How many machines may be replaced at the same time.")])

    static let healthCheckRemediation = Schema.object(
        "When failed machines are replaced.",
        [
            "triggerIf": .object(
                "The conditions for a replacement.",
                [
                    "unhealthyLessThanOrEqualTo": Schema(.intOrString, "The maximum number of failed machines."),
                    "unhealthyInRange": .string("The range of the number of failed machines, such as [3-5]."),
                ])
        ])

    /// core/v1 NodeSystemInfo.
    static func nodeInfo(_ description: String) -> Schema {
        .object(
            description,
            [
                "architecture": .string("The processor architecture."),
                "bootID": .string("An ID that changes with every boot."),
                "containerRuntimeVersion": .string("The container runtime and its version."),
                "kernelVersion": .string("The version of the kernel."),
                "kubeletVersion": .string("The version of the kubelet."),
                "machineID": .string("The content of /etc/machine-id."),
                "operatingSystem": .string("The operating system, such as linux."),
                "osImage": .string("The name of the operating system in /etc/os-release."),
                "systemUUID": .string("The UUID of the hardware."),
            ])
    }
}
