import APIMachinery
import CorbelAPI

/// The query parameters of a write: Kubernetes' `CreateOptions`, `UpdateOptions`, `PatchOptions` and `DeleteOptions`.
struct WriteParameters: Sendable {
    /// The manager that owns the written fields.
    var manager = ""
    var validation = FieldValidation.warn
    /// Whether to do everything except the write itself.
    var isDryRun = false
    /// Whether an apply takes fields from their current owners.
    var force = false

    private static let kinds = [
        "POST": "CreateOptions", "PUT": "UpdateOptions", "PATCH": "PatchOptions", "DELETE": "DeleteOptions",
    ]

    /// - Throws: `invalid`, naming every invalid parameter.
    init(_ request: APIRequest, isApply: Bool) throws {
        var problems: [FieldError] = []
        do {
            manager = try ManagedFields.manager(
                fieldManager: request.parameter("fieldManager"), userAgent: request.userAgent)
        } catch {
            problems += error.errors
        }
        do {
            validation = try FieldValidation(parameter: request.parameter("fieldValidation"))
        } catch {
            problems += error.errors
        }
        if let dryRun = request.parameter("dryRun") {
            isDryRun = true
            if dryRun != "All" {
                problems.append(.notSupported("dryRun", .string(dryRun), supported: ["All"]))
            }
        }
        force = request.flag("force")
        if isApply, request.parameter("fieldManager") == nil {
            problems.append(.required("fieldManager", "is required for apply patch"))
        }
        if request.method == "PATCH", !isApply, request.optionalFlag("force") != nil {
            problems.append(.forbidden("force", "may not be specified for non-apply patch"))
        }
        guard problems.isEmpty else {
            throw StatusError.invalid(GroupKind("meta.k8s.io", Self.kinds[request.method] ?? "Options"), "", problems)
        }
    }
}
