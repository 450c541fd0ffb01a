import CorbelAPI
import Effects
import HostStorage

/// A hypervisor or a cloud that has its own way of giving a machine its user data.
enum GuestPlatform: String, Sendable {
    // The vendor or the product in the firmware's tables.
    case vmware = "VMware, Inc."
    case aws = "Amazon EC2"
    case gcp = "Google Compute Engine"

    private static let metadataService = "http://169.254.169.254"

    static func detect(files: any FileReader) async -> GuestPlatform? {
        for name in ["sys_vendor", "product_name"] {
            let line = (try? await files.read("/sys/class/dmi/id/\(name)", limit: 64 << 10)) ?? []
            if let platform = GuestPlatform(rawValue: String(repairing: line.dropLast())) {
                return platform
            }
        }
        return nil
    }

    /// Returns VMware's `guestinfo.userdata`; `nil` if it is not set, or if the system lacks open-vm-tools.
    static func guestInfo(commands: any CommandRunner) async -> CIDataVolume? {
        let arguments = ["info-get guestinfo.userdata"]
        let output = try? await commands.output(of: "vmware-rpctool", arguments, timeout: .seconds(10))
        let text = String(repairing: output ?? []).filter { !$0.isWhitespace }
        guard !text.isEmpty, let content = Base64.decode(text) else { return nil }
        return CIDataVolume(device: "guestinfo.userdata", content: content)
    }

    var isCloud: Bool { self != .vmware }

    /// Returns the user data from a cloud's metadata service; `nil` if there is none, or if the service is turned off.
    func userData(http: any HTTPClient) async throws -> CIDataVolume? {
        func read(_ method: String, _ path: String, _ header: HTTPRequest.Header) async throws -> [UInt8]? {
            let request = HTTPRequest(method, Self.metadataService + path, headers: [header])
            let response = try await http.send(request, limit: 1 << 20)
            if response.status == 200 { return response.body }
            if response.status == 403 || response.status == 404 { return nil }
            throw EffectError(.ioError, "\(request.url) responded with status \(response.status)")
        }
        var path = "/computeMetadata/v1/instance/attributes/user-data"
        var header = HTTPRequest.Header("Metadata-Flavor", "Google")
        if self == .aws {
            let lifetime = HTTPRequest.Header("X-aws-ec2-metadata-token-ttl-seconds", "60")
            guard let token = try await read("PUT", "/latest/api/token", lifetime) else { return nil }
            path = "/latest/user-data"
            header = HTTPRequest.Header("X-aws-ec2-metadata-token", String(repairing: token))
        }
        return try await read("GET", path, header).map { CIDataVolume(device: "the metadata service", content: $0) }
    }
}
