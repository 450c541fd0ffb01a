import CorbelAPI
import Effects
import XML

/// A session of the vSphere Web Services API. vCenter's REST API cannot set `guestinfo`, so this speaks SOAP.
///
/// An object is the element with which vCenter has referred to it: its attribute `type`, and its ID as the text.
struct VSphereSession: Sendable {
    /// The starts of the names of faults.
    private static let reasons: [(prefix: String, reason: ProviderError.Reason)] = [
        ("InvalidLogin", .unauthorized), ("NoPermission", .unauthorized), ("Insufficient", .quotaExceeded),
        ("NoDiskSpace", .quotaExceeded), ("NotEnoughCpus", .quotaExceeded), ("InvalidArgument", .invalid),
        ("InvalidDevice", .invalid),
    ]

    private let provider: VSphereProvider
    private var services = XMLElement()
    private var cookie: String?

    /// Signs in.
    init(_ provider: VSphereProvider) async throws {
        self.provider = provider
        let root = XMLElement("root", attributes: ["type": "ServiceInstance"], text: "ServiceInstance")
        services = try await call("RetrieveServiceContent", on: root)["returnval"]
        let (user, password) = (provider.credentials["username"] ?? "", provider.credentials["password"] ?? "")
        let login = "<userName>\(xml: user)</userName><password>\(xml: password)</password>"
        cookie = try await send("Login", on: services["sessionManager"], login).cookie
    }

    /// vCenter limits the number of sessions. If this fails, the session expires.
    func signOut() async { _ = try? await call("Logout", on: services["sessionManager"]) }

    /// Returns the object at an inventory path, or throws an error with the reason `missing`.
    ///
    /// - Parameter type: The type that the object must have.
    func object(
        at path: String, of type: String? = nil, missing: ProviderError.Reason = .invalid
    ) async throws -> XMLElement {
        let argument = "<inventoryPath>\(xml: path)</inventoryPath>"
        let object = try await call("FindByInventoryPath", on: services["searchIndex"], argument)["returnval"]
        if object.exists {
            guard let type, type != object.type else { return object }
            throw ProviderError(missing, "\(path) is a \(object.type): give the path of a \(type)")
        }
        throw ProviderError(missing, "vCenter has nothing at \(path): give the full path, as `govc find /` prints it")
    }

    func property(_ name: String, of object: XMLElement) async throws -> XMLElement {
        let selection = """
            <propSet><type>\(xml: object.type)</type><pathSet>\(name)</pathSet></propSet>
            <objectSet>\(object.reference(as: "obj"))</objectSet>
            """
        return try await retrieve(selection)["returnval", "propSet", "val"]
    }

    /// Returns the virtual machines in a folder.
    func machines(in folder: XMLElement) async throws -> [Instance] {
        let selection = """
            <propSet><type>VirtualMachine</type><pathSet>name</pathSet><pathSet>runtime.powerState</pathSet></propSet>
            <objectSet>\(folder.reference(as: "obj"))<skip>true</skip>
              <selectSet xsi:type="TraversalSpec"><type>Folder</type><path>childEntity</path></selectSet>
            </objectSet>
            """
        return try await retrieve(selection).children.map { machine in
            func value(_ name: String) -> String {
                machine.children.first { $0["name"].text == name }?["val"].text ?? ""
            }
            // A machine that cannot be read must not count as deleted.
            guard !machine["missingSet"].exists else {
                throw ProviderError(.unavailable, "vCenter has not returned the state of \(machine["obj"].text)")
            }
            let isOn = value("runtime.powerState") == "poweredOn"
            return Instance(id: machine["obj"].text, name: value("name"), power: isOn ? .on : .off)
        }
    }

    /// Starts a task, and waits up to ten minutes for it.
    func run(_ method: String, on object: XMLElement, _ arguments: String = "") async throws {
        let task = try await call(method, on: object, arguments)["returnval"]
        for _ in 0..<300 {
            let info = try await property("info", of: task)
            if info["state"].text == "success" { return }
            if info["state"].text == "error" {
                throw Self.failure(
                    of: method, info["error", "fault"].schemaType, info["error", "localizedMessage"].text)
            }
            try await provider.time.sleep(for: .seconds(2))
        }
        throw ProviderError(.unavailable, "\(method) is still running")
    }

    private func retrieve(_ selection: String) async throws -> XMLElement {
        try await call("RetrieveProperties", on: services["propertyCollector"], "<specSet>\(selection)</specSet>")
    }

    private func call(_ method: String, on object: XMLElement, _ arguments: String = "") async throws -> XMLElement {
        try await send(method, on: object, arguments).result
    }

    private func send(
        _ method: String, on object: XMLElement, _ arguments: String
    ) async throws -> (result: XMLElement, cookie: String?) {
        let envelope = """
            <Envelope xmlns="http://schemas.xmlsoap.org/soap/envelope/" xmlns:xsd="http://www.w3.org/2001/XMLSchema"
              xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
              <Body><\(method) xmlns="urn:vim25">\(object.reference(as: "_this"))\(arguments)</\(method)></Body>
            </Envelope>
            """
        var request = HTTPRequest("POST", provider.settings.endpoint + "/sdk", body: Array(envelope.utf8))
        request.headers = [.init("content-type", "text/xml; charset=utf-8"), .init("soapaction", "urn:vim25/6.7")]
        if let cookie { request.headers.append(.init("cookie", cookie)) }
        let response = try await provider.client.send(request)
        let body = XMLElement(document: response.body)["Envelope", "Body"]
        let (result, fault) = (body[method + "Response"], body["Fault"])
        guard result.exists else {
            let name = fault["detail"].children.first?.schemaType ?? "status \(response.status)"
            throw Self.failure(of: method, name, fault["faultstring"].text)
        }
        return (result, response.header("set-cookie")?.split(separator: ";").first.map { String($0) })
    }

    private static func failure(of method: String, _ fault: String, _ message: String) -> ProviderError {
        let reason = reasons.first { fault.hasPrefix($0.prefix) }?.reason ?? .unavailable
        return ProviderError(reason, failed: method, "\(fault): \(message)")
    }
}

extension XMLElement {
    /// Creates the reference to a virtual machine of vSphere.
    init(machine: Instance) { self.init("obj", attributes: ["type": "VirtualMachine"], text: machine.id) }

    /// Returns this reference to an object of vSphere as an argument.
    func reference(as name: String) -> String { "<\(name) type=\"\(xml: self.type)\">\(markup)</\(name)>" }
}
