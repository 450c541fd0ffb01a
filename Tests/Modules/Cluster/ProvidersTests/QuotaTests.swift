import CorbelAPI
import CryptoExtras
import Effects
import Providers
import TestSupport
import Testing

/// The vendors' simulators have no quotas, so these responses are scripted.
@Suite("Exhausted quotas")
struct QuotaTests {
    /// The provider, the HTTP status, the error's code, and its message. With status 200, a task fails later.
    private static let refusals: [(ProviderType, Int, String, String)] = [
        (.aws, 400, "VcpuLimitExceeded", "You have requested more vCPU capacity than your current vCPU limit"),
        (.aws, 400, "InstanceLimitExceeded", "Your quota allows for 0 more running instance(s)."),
        (.aws, 500, "InsufficientInstanceCapacity", "We currently do not have sufficient m5.large capacity"),
        (.gcp, 403, "quotaExceeded", "Quota 'CPUS' exceeded. Limit: 8.0 in region europe-west1."),
        (.gcp, 200, "QUOTA_EXCEEDED", "Quota 'SSD_TOTAL_GB' exceeded. Limit: 500.0 in region europe-west1."),
        (.gcp, 200, "ZONE_RESOURCE_POOL_EXHAUSTED", "The zone does not have enough resources available"),
        (.vsphere, 200, "InsufficientMemoryResourcesFault", "The host does not have sufficient memory resources"),
        (.vsphere, 200, "NoDiskSpace", "Insufficient disk space on datastore"),
        (.vsphere, 200, "NotEnoughCpus", "Virtual machine requires 8 CPUs to operate"),
        (.libvirt, 0, "", "cannot set up guest memory 'pc.ram': Cannot allocate memory"),
        (.libvirt, 0, "", "No space left on device"), (.libvirt, 0, "", "Disk quota exceeded"),
        (.webhook, 403, "QuotaExceeded", "all 8 processors are in use"),
    ]

    @Test("A machine that exceeds a quota fails with that reason and the provider's message", arguments: refusals)
    func create(type: ProviderType, status: Int, code: String, message: String) async throws {
        let client = ScriptedHTTPClient { request in
            let accepted = Self.preparation(request, at: type)
            let text = accepted ?? Self.refusal(by: type, status: status, code: code, message: message)
            return HTTPResponse(status: accepted == nil ? status : 200, body: Array(text.utf8))
        }
        let commands = RecordedCommands { (command: Command) -> CommandResult in
            CommandResult(
                .exited(command.arguments.contains("start") ? 1 : 0), output: Array("<volume type='file'/>".utf8),
                errorOutput: Array("error: Failed to start domain 'vm'\nerror: \(message)\n".utf8))
        }
        let factory = ProviderFactory(
            files: MemoryFiles(), commands: commands, time: ManualClock(), random: CountedRandom()
        ) { _, _ in client }
        var credentials = Dictionary(uniqueKeysWithValues: type.credentialKeys.map { ($0, "secret") })
        if type == .gcp {
            let key = try _RSA.Signing.PrivateKey(keySize: .bits2048).pemRepresentation
            let file: JSONValue = ["token_uri": "https://gcp.example/token", "private_key": .string(key)]
            credentials["key.json"] = file.encodedText
        }
        let provider = try factory.make(
            InfrastructureSpec { ($0.provider, $0.endpoint) = (type, "https://provider") }, credentials: credentials)
        let request = InstanceRequest(
            name: "vm", owner: "corbel-0", template: InstanceTemplate(json: [:]), userData: "")
        let error = await #expect(throws: ProviderError.self) { try await provider.create(request) }
        #expect(error?.reason == .quotaExceeded)
        #expect(error?.description.hasSuffix(message) == true)
    }

    /// Returns the response to a request that precedes the refusal; `nil` for any other.
    private static func preparation(_ request: HTTPRequest, at type: ProviderType) -> String? {
        let body = String(decoding: request.body, as: UTF8.self)
        switch type {
        case .aws where body.contains("DescribeInstances"): return "<DescribeInstancesResponse/>"
        case .aws where body.contains("DescribeImages"):
            return "<DescribeImagesResponse><imagesSet><item/></imagesSet></DescribeImagesResponse>"
        case .gcp where !request.url.hasSuffix("/instances") && !request.url.contains("/operations/"):
            return #"{"access_token": "token"}"#
        case .vsphere where !body.contains("<pathSet>info<"):
            // The clone exists, and is off.
            return """
                <Envelope><Body><RetrieveServiceContentResponse/><LoginResponse/><PowerOnVM_TaskResponse/>
                <FindByInventoryPathResponse><returnval type="Folder">f</returnval></FindByInventoryPathResponse>
                <RetrievePropertiesResponse><returnval><propSet><name>name</name><val>vm</val></propSet></returnval>
                </RetrievePropertiesResponse></Body></Envelope>
                """
        default: return nil
        }
    }

    private static func refusal(by type: ProviderType, status: Int, code: String, message: String) -> String {
        switch type {
        case .aws:
            """
            <Response><Errors><Error><Code>\(code)</Code><Message>\(message)</Message></Error></Errors></Response>
            """
        case .gcp where status == 200:
            """
            {"name": "operation-1", "status": "DONE", "httpErrorStatusCode": 403,
             "error": {"errors": [{"code": "\(code)", "message": "\(message)"}]}}
            """
        case .gcp: #"{"error": {"code": 403, "errors": [{"reason": "\#(code)", "message": "\#(message)"}]}}"#
        case .vsphere:
            """
            <Envelope><Body><RetrievePropertiesResponse><returnval><propSet><val><state>error</state>
            <error><fault xsi:type="\(code)"/><localizedMessage>\(message)</localizedMessage></error>
            </val></propSet></returnval></RetrievePropertiesResponse></Body></Envelope>
            """
        case .webhook: #"{"reason": "\#(code)", "message": "\#(message)"}"#
        case .libvirt: ""
        }
    }
}
