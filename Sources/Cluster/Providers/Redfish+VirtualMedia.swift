import CorbelAPI
import Effects

extension Redfish {
    /// Some BMCs download the whole image before they respond.
    private static let insertTimeout = Duration.seconds(900)

    /// Empties the virtual CD drives.
    public func ejectImage() async throws {
        var failure: StatusError?
        for drive in try await drives() {
            do {
                try await eject(drive)
            } catch let error as StatusError where error.reason == .conflict {
                failure = failure ?? error
            }
        }
        if let failure { throw failure }
    }

    func insertImage(_ image: String) async throws {
        // The server could start from the image in any drive.
        try await ejectImage()
        // A drive may be reserved for the BMC's own console, which shows only when it refuses.
        try await firstAccepted(of: drives()) { drive in
            try await insert(image, into: drive)
            if try await wait(.seconds(120), for: drive, until: { $0.body["Inserted"] != false }) { return }
            throw StatusError(
                .timeout, "\(url.authority) has not mounted the installer; check that it can reach the serving host")
        }
    }

    private func insert(_ image: String, into drive: Document) async throws {
        let listed = await parameters(of: drive.action("VirtualMedia.InsertMedia"))
        let names = listed.compactMap { $0["Name"]?.stringValue }
        // The standard makes these optional, but some BMCs demand them: in their description, or only in an error.
        let optional: JSONObject = [
            "TransferProtocolType": image.hasPrefix("https:") ? "HTTPS" : "HTTP", "TransferMethod": "Stream",
            "UserName": "anonymous", "Password": "anonymous",
        ]
        var body: JSONValue = ["Image": .string(image)]
        for (name, value) in optional {
            guard let entry = listed.first(where: { $0["Name"] == .string(name) }), entry["Required"] == true else {
                continue
            }
            let allowed = entry["AllowableValues"]?.arrayValue ?? []
            body[name] = name == "TransferMethod" && allowed == ["Upload"] ? "Upload" : value
        }
        // Lenovo needs these, and Supermicro's X11 refuses them.
        var flags = ["Inserted", "WriteProtected"].filter { names.isEmpty || names.contains($0) }
        for flag in flags { body[flag] = true }
        var retries = 2
        while true {
            do {
                guard let path = drive.target(of: "VirtualMedia.InsertMedia") else {
                    return try await patch(drive, body, timeout: Self.insertTimeout)
                }
                return try await post(path, body, timeout: Self.insertTimeout)
            } catch let error as StatusError where [.conflict, .serviceUnavailable].contains(error.reason) {
                if let missing = optional.first(where: { body[$0.key] == nil && error.message.contains($0.key) }) {
                    body[missing.key] = missing.value
                } else if error.reason == .conflict, let flag = flags.popLast() {
                    body[flag] = nil
                } else {
                    // Dell's iDRAC fails while it is still ejecting.
                    guard error.reason == .serviceUnavailable, retries > 0 else { throw error }
                    retries -= 1
                    try await time.sleep(for: .seconds(5))
                }
            }
        }
    }

    private func eject(_ drive: Document) async throws {
        guard drive.body["Inserted"]?.boolValue ?? (drive.body["Image"]?.stringValue?.isEmpty == false) else { return }
        do {
            if let path = drive.target(of: "VirtualMedia.EjectMedia") {
                try await post(path, [:])
            } else {
                let bodies: [JSONValue] = [["Image": .null, "Inserted": false], ["Image": .null]]
                try await firstAccepted(of: bodies) { try await patch(drive, $0) }
            }
        } catch let error as StatusError where error.reason != .invalid {
            // Some report an error although they have ejected the image.
            guard try await get(drive.path).body["Inserted"] == false else { throw error }
        }
        _ = try await wait(.seconds(30), for: drive) { $0.body["Inserted"] != true }
    }

    /// Virtual media belong to the system since Redfish 2020.3, and to its managers before.
    private func drives() async throws -> [Document] {
        let system = try await system()
        let managers = (system.body["Links", "ManagedBy"]?.arrayValue ?? []).prefix(4).compactMap(\.link)
        for path in [system.path] + managers {
            let owner = try await path == system.path ? system : find(path)
            guard let link = owner?.body["VirtualMedia"]?.link else { continue }
            var drives: [Document] = []
            for member in try await find(link)?.members ?? [] {
                let drive = try await get(member)
                if drive.body["MediaTypes"]?.stringList?.contains(where: ["CD", "DVD"].contains) == true {
                    drives.append(drive)
                }
            }
            // Of Lenovo's drives, which have no actions, those named EXT are for images in the network.
            let isPreferred = { (drive: Document) in
                drive.target(of: "VirtualMedia.InsertMedia") != nil || drive.path.contains("/EXT")
            }
            if !drives.isEmpty { return drives.filter(isPreferred) + drives.filter { !isPreferred($0) } }
        }
        throw StatusError(
            .invalid, "\(url.authority) has no virtual CD drive; check its licence, or list the machine as NAME=MAC")
    }
}
