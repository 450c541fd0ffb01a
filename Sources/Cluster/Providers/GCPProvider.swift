import CorbelAPI
import Effects
import PKI

/// Instances of Google Compute Engine, through its REST API. A label records the owner.
struct GCPProvider: MachineProvider {
    private static let ownerLabel = "corbel-owner"

    let settings: InfrastructureSpec
    /// The key file of a service account.
    let key: JSONValue
    let client: ProviderClient
    let time: any TimeSource

    private var zone: String { "projects/\(settings.project)/zones/\(settings.zone)" }

    func check(_ template: InstanceTemplate) async throws {
        let (token, paths) = (try await signIn(), self.paths(of: template))
        try await call("GET", paths.type, token)
        guard try await call("GET", paths.subnetwork, token, accepting: 404) != nil else {
            throw ProviderError(.networkNotFound, "\(paths.subnetwork) does not exist")
        }
        guard try await call("GET", paths.image, token, accepting: 404) != nil else {
            throw ProviderError(.imageNotFound, "\(paths.image) does not exist")
        }
    }

    func create(_ request: InstanceRequest) async throws {
        let (token, path) = (try await signIn(), "\(zone)/instances/\(request.name)")
        if let status = try await call("GET", path, token, accepting: 404)?["status"]?.stringValue {
            guard let verb = ["TERMINATED": "start", "SUSPENDED": "resume"][status] else { return }
            return try await finish(call("POST", "\(path)/\(verb)", token), token)
        }
        try await check(request.template)
        try await finish(call("POST", "\(zone)/instances", token, body: body(of: request), accepting: 409), token)
    }

    func find(owner: String) async throws -> [Instance] {
        let token = try await signIn()
        let filter = PercentEncoding.encode("labels.\(Self.ownerLabel)=\(owner)")
        let path = "\(zone)/instances?filter=\(filter)&fields=nextPageToken,items(name,status)"
        var (instances, position) = ([Instance](), "")
        for _ in 0..<100 where instances.count < 10_000 {
            let page = try await call("GET", path + position, token)
            for item in page?["items"]?.arrayValue ?? [] {
                let (name, status) = (item["name"]?.stringValue ?? "", item["status"]?.stringValue ?? "")
                let isOn = ["PENDING", "PROVISIONING", "STAGING", "RUNNING"].contains(status)
                instances.append(Instance(id: name, name: name, power: isOn ? .on : .off))
            }
            guard let next = page?["nextPageToken"]?.stringValue else { return instances }
            position = "&pageToken=" + PercentEncoding.encode(next)
        }
        throw ProviderError(.unavailable, "the list of \(zone)/instances does not end")
    }

    func delete(_ instance: Instance) async throws {
        try await call("DELETE", "\(zone)/instances/\(instance.id)", signIn(), accepting: 404)
    }

    /// Returns the paths of what a template names. Those of other projects are given in full.
    private func paths(of template: InstanceTemplate) -> (type: String, subnetwork: String, image: String) {
        func path(_ name: String, in collection: String) -> String {
            let full = name.hasPrefix("projects/") ? name : "projects/\(settings.project)/\(collection)/\(name)"
            return full.split(separator: "/").map { PercentEncoding.encode(String($0)) }.joined(separator: "/")
        }
        let region = settings.zone.split(separator: "-").dropLast().joined(separator: "-")
        return (
            path(template.instanceType ?? "", in: "zones/\(settings.zone)/machineTypes"),
            path(template.network, in: "regions/\(region)/subnetworks"), path(template.image, in: "global/images")
        )
    }

    private func body(of request: InstanceRequest) -> JSONValue {
        let paths = self.paths(of: request.template)
        var disk: JSONValue = ["boot": true, "autoDelete": true]
        disk["initializeParams", "sourceImage"] = .string(paths.image)
        disk["initializeParams", "diskSizeGb"] = request.template.diskGiB.map { .string("\($0)") }
        // The default of these older series is a hard disk, which is too slow for etcd.
        let series = String((request.template.instanceType ?? "").prefix { $0 != "-" })
        if ["e2", "n1", "n2", "n2d", "c2", "c2d", "t2d", "t2a"].contains(series) {
            disk["initializeParams", "diskType"] = .string("\(zone)/diskTypes/pd-balanced")
        }
        var body: JSONValue = ["name": .string(request.name), "machineType": .string(paths.type), "disks": [disk]]
        body["labels", Self.ownerLabel] = .string(request.owner)
        body["networkInterfaces"] = [["subnetwork": .string(paths.subnetwork)]]
        body["metadata", "items"] = [["key": "user-data", "value": .string(request.userData)]]
        return body
    }

    /// Waits for an operation, since only its result tells of an exhausted quota.
    private func finish(_ operation: JSONValue?, _ token: String) async throws {
        guard let name = operation?["name"]?.stringValue else { return }
        for _ in 0..<90 {
            let state = try await call("GET", "\(zone)/operations/\(name)", token)
            if let error = state?["error", "errors"]?.arrayValue?.first {
                throw Self.failure(error, of: name, status: state?["httpErrorStatusCode"]?.intValue ?? 500)
            }
            if state?["status"] == "DONE" { return }
            try await time.sleep(for: .seconds(2))
        }
        throw ProviderError(.unavailable, "\(name) is still running")
    }

    /// Exchanges a signed assertion for an access token (RFC 7523).
    private func signIn() async throws -> String {
        let (url, now) = (key["token_uri"]?.stringValue ?? "", time.now.microseconds / 1_000_000)
        let claims: JSONValue = [
            "iss": key["client_email"] ?? .null, "aud": .string(url), "iat": .integer(now), "exp": .integer(now + 600),
            "scope": "https://www.googleapis.com/auth/compute",
        ]
        guard url.hasPrefix("https://"),
            let assertion = JSONWebToken.sign(claims, with: PEM(text: key["private_key"]?.stringValue ?? ""))
        else { throw ProviderError(.unauthorized, "key.json must be the JSON key of a service account") }
        let form = "grant_type=urn:ietf:params:oauth:grant-type:jwt-bearer&assertion=\(assertion)"
        let header = HTTPRequest.Header("content-type", "application/x-www-form-urlencoded")
        let response = try await client.send(HTTPRequest("POST", url, headers: [header], body: Array(form.utf8)))
        let body = try? JSONValue(parsing: response.body)
        if let token = body?["access_token"]?.stringValue { return token }
        let message = body?["error_description"]?.stringValue ?? "status \(response.status)"
        throw ProviderError((400...403).contains(response.status) ? .unauthorized : .unavailable, failed: url, message)
    }

    /// Returns the response; `nil` if it has the `accepted` status.
    @discardableResult
    private func call(
        _ method: String, _ path: String, _ token: String, body: JSONValue? = nil, accepting accepted: Int? = nil
    ) async throws -> JSONValue? {
        let server = settings.endpoint.isEmpty ? "https://compute.googleapis.com" : settings.endpoint
        let response = try await client.send(method, "\(server)/compute/v1/\(path)", token: token, body: body)
        if response.status == 200, response.body.objectValue != nil { return response.body }
        if response.status == accepted { return nil }
        let error = response.body["error", "errors"]?.arrayValue?.first ?? response.body["error"]
        throw Self.failure(error ?? .null, of: "\(method) \(path)", status: response.status)
    }

    /// The error of a request has a `reason` such as `quotaExceeded`, that of an operation a `code` in upper case.
    private static func failure(_ error: JSONValue, of action: String, status: Int) -> ProviderError {
        let code = ((error["reason"] ?? error["code"])?.stringValue ?? "").lowercased()
        var reason = ProviderError.Reason(status: status)
        if code.contains("quota") || code.contains("exhausted") { reason = .quotaExceeded }
        if code.contains("ratelimit") || code.contains("rate_") || code == "resourcenotready" { reason = .unavailable }
        return ProviderError(reason, failed: action, error["message"]?.stringValue ?? "status \(status)")
    }
}
