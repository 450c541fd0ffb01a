public import CorbelAPI
public import Effects

/// A client of a server's management controller (DMTF Redfish, DSP0266).
///
/// Its methods throw a `StatusError` whose message says what to correct.
public struct Redfish: Sendable {
    /// What the server starts from at its next boot.
    public enum BootSource: Sendable {
        case network
        /// An ISO at a URL, as a virtual CD.
        case image(String)
    }

    private static let switchTimeout = Duration.seconds(120)

    private let url: ServerURL
    private let authorization: String
    private let http: any HTTPClient
    private let time: any TimeSource

    /// - Parameters:
    ///   - credentials: The Secret that `bmc` names; `nil` if it does not exist.
    ///   - makeClient: Returns a client that connects directly, since the controller is at the site.
    public init(
        _ bmc: ManagementController, credentials: Secret?, time: any TimeSource,
        makeClient: (ClientIdentity) throws -> any HTTPClient
    ) throws {
        let entries = (credentials?.encodedData ?? [:]).compactMapValues(Base64.decode)
        // A Secret that is made from a file has the file's last line break.
        let login = ["username", "password"].compactMap { entries[$0] }.map {
            $0.last == 0x0A ? $0.dropLast() : $0[...]
        }
        guard login.count == 2 else {
            let name = bmc.credentialsFrom?.name ?? ""
            throw StatusError(.invalid, "the Secret \(name) must exist, and have the keys username and password")
        }
        guard let url = ServerURL(bmc.address) else {
            throw StatusError(.invalid, "spec.bmc.address: \(bmc.address) is not a URL")
        }
        var identity = ClientIdentity(caBundle: entries["ca.crt"] ?? [])
        (identity.verifiesServer, identity.retriesConnections) = (!bmc.skipsVerification, false)
        self.url = url
        self.time = time
        authorization = "Basic " + Base64.encode(Array(login.joined(separator: ":".utf8)))
        http = try makeClient(identity)
    }

    /// Returns `On`, `Off`, or a state in between such as `PoweringOn`.
    public func powerState() async throws -> String { Self.powerState(of: try await system().body) }

    /// Switches the server on or off, and returns once the controller reports that state.
    ///
    /// - Parameter isGraceful: Whether to ask the operating system to shut down, rather than to cut the power.
    public func setPower(on isOn: Bool, isGraceful: Bool = false) async throws {
        let (system, wanted) = (try await system(), isOn ? "On" : "Off")
        if Self.powerState(of: system.body) == wanted { return }
        let type = isOn ? "On" : isGraceful ? "GracefulShutdown" : "ForceOff"
        try await perform("ComputerSystem.Reset", of: system, ["ResetType": .string(type)])
        let deadline = time.uptime + Self.switchTimeout
        while Self.powerState(of: try await get(system.path).body) != wanted {
            guard time.uptime < deadline else {
                let limit = Self.switchTimeout.goNotation
                throw StatusError(.timeout, "\(url.authority) has not reported the power state \(wanted) in \(limit)")
            }
            try await time.sleep(for: .seconds(2))
        }
    }

    /// Cuts the power, and starts the server from another source for one boot.
    public func boot(from source: BootSource) async throws {
        var target = "Pxe"
        if case .image(let image) = source {
            // First, so that a controller without virtual media leaves its server running.
            try await ejectImage()
            let parameters: JSONValue = ["Image": .string(image), "Inserted": true, "WriteProtected": true]
            try await perform("VirtualMedia.InsertMedia", of: drive(), parameters, timeout: .seconds(900))
            target = "Cd"
        }
        try await setPower(on: false)
        let system = try await system()
        let boot: JSONValue = ["BootSourceOverrideTarget": .string(target), "BootSourceOverrideEnabled": "Once"]
        _ = try await send("PATCH", system.path, ["Boot": boot], ifMatch: system.tag)
        try await setPower(on: true)
    }

    /// Empties the virtual CD drive.
    public func ejectImage() async throws {
        let drive = try await drive()
        if drive.body["Inserted"] == true { try await perform("VirtualMedia.EjectMedia", of: drive, [:]) }
    }

    // MARK: Resources

    private struct Document {
        let path: String
        let body: JSONValue
        /// The entity tag, which some controllers require in a PATCH.
        let tag: String?
    }

    private static func powerState(of system: JSONValue) -> String {
        String((system["PowerState"]?.stringValue ?? "Unknown").prefix(32))
    }

    private static func link(_ value: JSONValue?) -> String? { value?["@odata.id"]?.stringValue }

    private func system() async throws -> Document {
        if url.target.count > 1 { return try await get(url.target) }
        let systems = try await members(of: "/redfish/v1/Systems")
        guard systems.count == 1 else {
            throw StatusError(
                .invalid,
                "\(url.authority) does not have exactly one system; add the path of one to spec.bmc.address: "
                    + systems.joined(separator: ", ").prefix(400))
        }
        return try await get(systems[0])
    }

    /// Virtual media belong to the system since Redfish 2020.3, and to its manager before.
    private func drive() async throws -> Document {
        let system = try await system().body
        var collection = Self.link(system["VirtualMedia"])
        if collection == nil, let manager = Self.link(system["Links", "ManagedBy"]?.arrayValue?.first) {
            collection = Self.link(try await get(manager).body["VirtualMedia"])
        }
        for path in try await members(of: collection) {
            let drive = try await get(path)
            if drive.body["MediaTypes"]?.stringList?.contains(where: ["CD", "DVD"].contains) == true { return drive }
        }
        throw StatusError(
            .invalid, "\(url.authority) has no virtual CD drive; check its licence, or list the machine as NAME=MAC")
    }

    private func members(of collection: String?) async throws -> [String] {
        guard let collection else { return [] }
        return (try await get(collection).body["Members"]?.arrayValue ?? []).prefix(16).compactMap(Self.link)
    }

    private func perform(
        _ action: String, of resource: Document, _ parameters: JSONValue, timeout: Duration = .seconds(60)
    ) async throws {
        let path = resource.body["Actions", "#\(action)", "target"]?.stringValue
        _ = try await send("POST", path ?? "\(resource.path)/Actions/\(action)", parameters, timeout: timeout)
    }

    private func get(_ path: String) async throws -> Document { try await send("GET", path, nil) }

    private func send(
        _ method: String, _ path: String, _ body: JSONValue?, ifMatch tag: String? = nil,
        timeout: Duration = .seconds(30)
    ) async throws -> Document {
        // Any other link could lead the password to another server.
        guard path.hasPrefix("/") else { throw StatusError(.invalid, "\(url.authority) links to another server") }
        var headers = [HTTPRequest.Header("authorization", authorization), .init("accept", "application/json")]
        if body != nil { headers.append(.init("content-type", "application/json")) }
        if let tag { headers.append(.init("if-match", tag)) }
        let request = HTTPRequest(
            method, url.origin + path, headers: headers, body: body?.encoded ?? [], timeout: timeout)
        let response = try await http.send(request, limit: 1 << 20)
        let json = (try? JSONValue(parsing: response.body)) ?? .null
        if (200..<300).contains(response.status) {
            return Document(path: path, body: json, tag: response.header("etag"))
        }
        if [401, 403].contains(response.status) {
            throw StatusError(.invalid, "\(url.authority) refuses the user or password of spec.bmc.credentialsFrom")
        }
        let detail = json["error", "@Message.ExtendedInfo"]?.arrayValue?.first?["Message"] ?? json["error", "message"]
        throw StatusError(
            .serviceUnavailable,
            "\(url.authority) responds to \(method) \(path.prefix(200)) with \(response.status): "
                + (detail?.stringValue ?? "no reason").prefix(300))
    }
}
