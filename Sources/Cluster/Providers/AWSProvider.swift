import CorbelAPI
import Effects
import Storage
import XML

/// Instances of Amazon EC2, through its Query API. Tags record the name and the owner.
struct AWSProvider: MachineProvider {
    private static let nameTag = "corbel.dev/instance"
    private static let ownerTag = "corbel.dev/owner"
    /// Parts of EC2's error codes. The first match counts.
    private static let reasons: [(part: String, reason: ProviderError.Reason)] = [
        ("RequestLimitExceeded", .unavailable), ("IncorrectInstanceState", .unavailable),
        ("LimitExceeded", .quotaExceeded), ("Insufficient", .quotaExceeded), ("InvalidSubnet", .networkNotFound),
        ("InvalidAMI", .imageNotFound),
    ]

    let settings: InfrastructureSpec
    let credentials: AWSCredentials
    let client: ProviderClient
    let time: any TimeSource

    func check(_ template: InstanceTemplate) async throws {
        try await call("DescribeSubnets", ["SubnetId.1": template.network])
        try await call("RunInstances", parameters(of: template), ["DryRun": "true"], accepting: "DryRunOperation")
    }

    func create(_ request: InstanceRequest) async throws {
        if let instance = try await instances(tagged: Self.nameTag, request.name).first {
            if instance.power == .off { try await call("StartInstances", ["InstanceId.1": instance.id]) }
            return
        }
        // A new instance is not listed at once. The token covers that time.
        var own = [
            "ClientToken": request.name, "UserData": Base64.encode(Array(request.userData.utf8)),
            "TagSpecification.1.ResourceType": "instance",
        ]
        let tags = [("Name", request.name), (Self.nameTag, request.name), (Self.ownerTag, request.owner)]
        for (number, tag) in zip(1..., tags) {
            own["TagSpecification.1.Tag.\(number).Key"] = tag.0
            own["TagSpecification.1.Tag.\(number).Value"] = tag.1
        }
        try await call("RunInstances", parameters(of: request.template), own, accepting: "IdempotentParameterMismatch")
    }

    func find(owner: String) async throws -> [Instance] { try await instances(tagged: Self.ownerTag, owner) }

    func delete(_ instance: Instance) async throws {
        try await call("TerminateInstances", ["InstanceId.1": instance.id], accepting: "InvalidInstanceID.NotFound")
    }

    private func parameters(of template: InstanceTemplate) async throws -> [String: String] {
        let image = try await call("DescribeImages", ["ImageId.1": template.image])["imagesSet", "item"]
        guard image.exists else { throw ProviderError(.imageNotFound, "\(settings.region) has no \(template.image)") }
        var parameters = [
            "ImageId": template.image, "SubnetId": template.network, "MinCount": "1", "MaxCount": "1",
            "BlockDeviceMapping.1.DeviceName": image["rootDeviceName"].text,
            "BlockDeviceMapping.1.Ebs.DeleteOnTermination": "true", "BlockDeviceMapping.1.Ebs.VolumeType": "gp3",
            // Pods are a hop further away, so they cannot read the user data.
            "MetadataOptions.HttpTokens": "required", "MetadataOptions.HttpPutResponseHopLimit": "1",
        ]
        parameters["InstanceType"] = template.instanceType
        parameters["BlockDeviceMapping.1.Ebs.VolumeSize"] = template.diskGiB.map { "\($0)" }
        for (number, group) in zip(1..., settings.securityGroups) { parameters["SecurityGroupId.\(number)"] = group }
        return parameters
    }

    /// Without `MaxResults`, the response has all instances.
    private func instances(tagged key: String, _ value: String) async throws -> [Instance] {
        let response = try await call("DescribeInstances", ["Filter.1.Name": "tag:\(key)", "Filter.1.Value.1": value])
        return response["reservationSet"].children.flatMap { $0["instancesSet"].children }.compactMap(Self.instance)
    }

    private static func instance(_ item: XMLElement) -> Instance? {
        let power: Instance.PowerState
        switch item["instanceState", "name"].text {
        case "terminated": return nil
        case "pending", "running": power = .on
        case "shutting-down": power = .deleting
        default: power = .off
        }
        let tag = item["tagSet"].children.first { $0["key"].text == nameTag }
        return tag.map { Instance(id: item["instanceId"].text, name: $0["value"].text, power: power) }
    }

    /// - Parameter accepted: An error code that counts as success.
    @discardableResult
    private func call(
        _ action: String, _ parameters: [String: String]..., accepting accepted: String? = nil
    ) async throws -> XMLElement {
        let common = ["Action": action, "Version": "2016-11-15"]
        let all = parameters.reduce(common) { $0.merging($1) { _, new in new } }
        let body = Array(
            FormEncoding.encode(all.sorted { $0.key < $1.key }.map { (name: $0.key, value: $0.value) }).utf8)
        let url = (settings.endpoint.isEmpty ? "https://ec2.\(settings.region).amazonaws.com" : settings.endpoint) + "/"
        let fields = ["host": ProviderClient.authority(of: url), "content-type": "application/x-www-form-urlencoded"]
        let path = String(url.dropFirst("https://".count).drop { $0 != "/" })
        let headers = credentials.sign(
            "POST", path: path, query: "", fields: fields, body: body, service: "ec2", at: time.now)
        let response = try await client.send(HTTPRequest("POST", url, headers: headers, body: body))
        let document = XMLElement(document: response.body)
        let (result, error) = (document[action + "Response"], document["Response", "Errors", "Error"])
        let code = error["Code"].text
        if result.exists || code == accepted { return result }
        let reason = Self.reasons.first { code.contains($0.part) }?.reason
        let message = error.exists ? "\(code): \(error["Message"].text)" : "status \(response.status)"
        throw ProviderError(reason ?? ProviderError.Reason(status: response.status), failed: action, message)
    }
}
