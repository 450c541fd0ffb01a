public import APICore
public import ContentStore
import OCI

/// The machines that a user wants installed. It has their registration tokens, so it is never stored.
public struct InstallOrder: Sendable {
    public struct Machine: Sendable {
        public var name: String
        /// The MAC address with which it boots from the network; `nil` if it gets a virtual CD.
        public var macAddress: String?
        public var userData: JSONValue
        /// A new UUID, if the machine's installed host may be erased.
        public var installationID: String?

        public init(name: String, macAddress: String?, userData: JSONValue, installationID: String?) {
            (self.name, self.macAddress) = (name, macAddress)
            (self.userData, self.installationID) = (userData, installationID)
        }
    }

    /// The most machines of one order.
    public static let limit = 64

    public let project: String
    public let installer: StoredInstaller
    public let trustedKeys: [String]
    public let machines: [Machine]

    public init(project: String, installer: StoredInstaller, trustedKeys: [String], machines: [Machine]) {
        (self.project, self.installer, self.trustedKeys, self.machines) = (project, installer, trustedKeys, machines)
    }

    /// - Throws: `badRequest` unless every value is fit for a path, for dnsmasq and for GRUB.
    public init(json: JSONValue) throws {
        let machines = (json["machines"]?.arrayValue ?? []).map {
            Machine(
                name: $0["name"]?.stringValue ?? "", macAddress: $0["macAddress"]?.stringValue,
                userData: $0["userData"] ?? [:], installationID: $0["installationID"]?.stringValue)
        }
        let areValid = machines.allSatisfy { machine in
            machine.macAddress.map(Self.isMACAddress) ?? true
                && machine.installationID.map { $0.wholeMatch(of: /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/) != nil }
                    ?? true
        }
        guard let project = json["project"]?.stringValue, project.wholeMatch(of: /[a-z0-9][-a-z0-9]*/) != nil,
            let file = json["file"].flatMap(Descriptor.init(json:)), (1...Self.limit).contains(machines.count), areValid
        else { throw StatusError(.badRequest, "the list of machines is invalid; use `corbel host install`") }
        self.init(
            project: project, installer: StoredInstaller(name: json["installer"]?.stringValue ?? "", file: file),
            trustedKeys: json["trustedKeys"]?.stringList ?? [], machines: machines)
    }

    public var json: JSONValue {
        let list = machines.map { machine -> JSONValue in
            var json: JSONValue = ["name": .string(machine.name), "userData": machine.userData]
            json["macAddress"] = machine.macAddress.map { .string($0) }
            json["installationID"] = machine.installationID.map { .string($0) }
            return json
        }
        return [
            "project": .string(project), "installer": .string(installer.name), "file": installer.file.json,
            "trustedKeys": JSONValue(trustedKeys), "machines": .array(list),
        ]
    }

    /// Whether a text is six pairs of lower-case hexadecimal digits with colons between them.
    public static func isMACAddress(_ text: String) -> Bool {
        text.wholeMatch(of: /[0-9a-f]{2}(:[0-9a-f]{2}){5}/) != nil
    }
}

/// What an ``InstallServer`` tells its user.
public enum InstallEvent: Sendable, Hashable {
    case downloading(percent: Int)
    /// The machines may start. It has the URL of each one's ISO, by its name.
    case serving([String: String])
    /// A machine has begun to read its ISO.
    case reading(String)

    public init?(json: JSONValue) {
        if let percent = json["downloading"]?.intValue {
            self = .downloading(percent: percent)
        } else if let urls = json["serving"]?.stringMap {
            self = .serving(urls)
        } else if let name = json["reading"]?.stringValue {
            self = .reading(name)
        } else {
            return nil
        }
    }

    public var json: JSONValue {
        switch self {
        case .downloading(let percent): ["downloading": JSONValue(percent)]
        case .serving(let urls): ["serving": JSONValue(urls)]
        case .reading(let name): ["reading": .string(name)]
        }
    }
}
