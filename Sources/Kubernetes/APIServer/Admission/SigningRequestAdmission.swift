import CorbelAPI

/// Records the requester in a CertificateSigningRequest, and limits what each write may change, as Kubernetes does.
///
///     write        what it changes
///     create       the spec, except for the user fields, which are set to the requester's
///     object       only the metadata: the spec never changes
///     /approval    all conditions
///     /status      the certificate, once, and all conditions except Approved and Denied
///
/// Approved, Denied and Failed conditions cannot be removed once they are true.
struct SigningRequestAdmission: AdmissionPlugin {
    private typealias Kind = CertificateSigningRequest

    private static let identity = ["username", "uid", "groups", "extra"]
    private static let approvals: Set<String> = [ConditionType.approved.rawValue, ConditionType.denied.rawValue]

    let kinds: Set<GroupKind>? = [CertificateSigningRequest.groupKind]
    /// Decides on the verb `approve`.
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        var object = Kind(request.object)
        guard let old = request.old.map({ Kind($0) }) else {
            for field in Self.identity { object.json["spec", field] = nil }
            object.userName = request.user.name
            object.groups = request.user.groups
            try check(object, Self.encodingProblems(of: object))
            return Unstructured(object)
        }
        object.spec = old.spec
        guard !request.subresource.isEmpty else { return Unstructured(object) }
        if request.subresource == "approval" { try await requireApprover(of: old, request) }
        object.status = merged(request.object.status, into: old, through: request.subresource)
        setConditionTimes(&object, over: old, now: request.now)
        let added = request.subresource == "approval" ? [] : Self.addedApprovals(in: request.object.status, over: old)
        try check(object, added + Self.changeProblems(from: old, to: object))
        return Unstructured(object)
    }

    /// Requires that the user may approve requests for the signer, by its name or for all signers of its domain.
    private func requireApprover(of object: Kind, _ request: AdmissionRequest) async throws {
        let signer = object.signerName
        let domain = signer.prefix { $0 != "/" }
        for name in [signer, "\(domain)/*"] {
            let attributes = RequestAttributes(
                user: request.user, verb: "approve", resource: GroupResource(APIGroup.certificates, "signers"),
                name: name)
            if await authorizer.allows(attributes) { return }
        }
        throw StatusError.forbidden(
            request.definition.groupResource, object.name,
            "user not permitted to approve requests with signerName \"\(signer)\"")
    }

    private func check(_ object: Kind, _ problems: [FieldError]) throws {
        guard problems.isEmpty else { throw StatusError.invalid(Kind.groupKind, object.name, problems) }
    }

    private static func encodingProblems(of object: Kind) -> [FieldError] {
        guard object.json["spec", "request"]?.stringValue != nil else { return [] }
        let text = String(repairing: object.request)
        if text.contains("-----BEGIN CERTIFICATE REQUEST-----") { return [] }
        return [
            FieldError(
                .invalid, "spec.request", "must be a PKCS #10 certificate request in PEM format, encoded in base64")
        ]
    }

    // MARK: The status

    private func merged(_ new: JSONValue, into old: Kind, through subresource: String) -> JSONValue {
        let isApproval = subresource == "approval"
        var status = isApproval ? old.status : new
        let all = isApproval ? Self.conditions(of: new) : Self.keepingApprovals(of: old.status, in: new)
        status["conditions"] = all.isEmpty ? nil : .array(all)
        return status
    }

    private static func conditions(of status: JSONValue) -> [JSONValue] { status["conditions"]?.arrayValue ?? [] }

    /// Returns the new conditions in their order, but with Approved and Denied as they were.
    private static func keepingApprovals(of old: JSONValue, in new: JSONValue) -> [JSONValue] {
        var approvals = conditions(of: old).filter { isApproval($0) }
        let merged = conditions(of: new).compactMap { condition -> JSONValue? in
            guard isApproval(condition) else { return condition }
            return approvals.firstIndex { $0["type"] == condition["type"] }.map { approvals.remove(at: $0) }
        }
        return approvals + merged
    }

    /// Returns a problem for each Approved or Denied condition that a write through `/status` would add.
    private static func addedApprovals(in status: JSONValue, over old: Kind) -> [FieldError] {
        let types = Set(conditions(of: status).compactMap { $0["type"]?.stringValue })
        return types.intersection(approvals).sorted().filter { old.condition(ConditionType($0)) == nil }.map {
            .forbidden("status.conditions", "a condition of type \"\($0)\" can only be added through /approval")
        }
    }

    private static func isApproval(_ condition: JSONValue) -> Bool {
        condition["type"]?.stringValue.map(approvals.contains) ?? false
    }

    /// Fills in the times that the client left out.
    private func setConditionTimes(_ object: inout Kind, over old: Kind, now: Timestamp) {
        let conditions = (object.json["status", "conditions"]?.arrayValue ?? []).map { condition in
            var condition = condition
            let before = old.condition(ConditionType(condition["type"]?.stringValue ?? ""))
            let isSame = before?.status.rawValue == condition["status"]?.stringValue
            let since = isSame ? before?.lastTransitionTime ?? now : now
            for (field, time) in [("lastUpdateTime", now), ("lastTransitionTime", since)]
            where condition[field]?.stringValue == nil {
                condition[field] = .string(time.rfc3339)
            }
            return condition
        }
        if !conditions.isEmpty { object.json["status", "conditions"] = .array(conditions) }
    }

    private static func changeProblems(from old: Kind, to new: Kind) -> [FieldError] {
        var problems: [FieldError] = []
        for type in [ConditionType.approved, .denied, .failed] where old.isTrue(type) && !new.isTrue(type) {
            problems.append(.forbidden("status.conditions", "the condition \(type) may not be removed"))
        }
        if new.isTrue(.approved), new.isTrue(.denied) {
            problems.append(.forbidden("status.conditions", "Approved and Denied conditions are mutually exclusive"))
        }
        if let certificate = old.json["status", "certificate"], certificate != new.json["status", "certificate"] {
            problems.append(.forbidden("status.certificate", "an issued certificate may not be changed"))
        }
        return problems
    }
}
