import CloudConfig
public import CorbelAPI

/// Validation of an EdgeCluster beyond its schema and `PoolValidation`. The API server rejects violations; the
/// reconciler checks again, because an object may be older than a rule.
public enum ClusterValidation {
    /// Returns why a cluster must not be written like this. Validation ratchets: errors that the stored cluster has
    /// too are left out, so that a cluster that predates a rule can still be changed and deleted.
    ///
    /// - Parameter old: The stored cluster; `nil` for a new one.
    public static func problems(changing old: EdgeCluster?, to new: EdgeCluster) -> [FieldError] {
        func all(of cluster: EdgeCluster) -> [FieldError] {
            let pools = new.isDeleting ? [] : poolProblems(of: cluster.pools, in: old)
            return problems(of: cluster) + pools + NetworkValidation(cluster.network ?? NetworkSpec()).problems
        }
        let known = old.map(all) ?? []
        let fixed = old.map { $0.phase == .pending ? [] : irreversibleChanges(from: $0, to: new) } ?? []
        return fixed.isEmpty ? all(of: new).filter { !known.contains($0) } : fixed
    }

    public static func problems(of cluster: EdgeCluster) -> [FieldError] {
        let (policy, fields) = (cluster.updatePolicy, UpdatePolicy.fields)
        let limits = [
            problem(of: fields.validateTimeout, in: policy, at: "spec.update", HostTask.validateTimeoutSeconds),
            problem(of: fields.validateLimit, in: policy, at: "spec.update", HostTask.validateLimitSeconds),
            problem(of: fields.settleTime, in: policy, at: "spec.update", 0...3600),
            problem(of: fields.layerTimeout, in: policy, at: "spec.update", 10...86_400),
            problem(of: fields.fallbackAfter, in: policy, at: "spec.update", 0...365 * 86_400),
        ]
        let windows = policy.windows.enumerated().map { index, window in
            problem(
                of: MaintenanceWindow.fields.duration, in: window, at: "spec.update.windows[\(index)]",
                MaintenanceWindows.durationSeconds)
        }
        let own: [FieldError] =
            ([ObjectName.problem(ofOwner: cluster.name), hostCountProblem(of: cluster)] + limits + windows)
            .compactMap(\.self) + healthProblems(of: cluster.healthPolicy) + keyProblems(of: cluster)
            + (cluster.network?.dynamicDNSProblems ?? [])
        return own + providerProblems(of: cluster)
    }

    private static func healthProblems(of policy: HealthPolicy) -> [FieldError] {
        let (fields, delays) = (HealthPolicy.fields, 0...86400)
        var errors = [fields.alertAfter, fields.resolveAfter].compactMap {
            problem(of: $0, in: policy, at: "spec.health", delays)
        }
        // The field has the same key in an override.
        errors += policy.overrides.enumerated().compactMap { index, settings in
            problem(of: fields.alertAfter, in: settings, at: "spec.health.alerts[\(index)]", delays)
        }
        for field in [fields.cpu, fields.memory, fields.disk, fields.diskCritical] {
            let percent = field.value(in: policy.json)
            guard !percent.isMultiple(of: 10) else { continue }
            let detail = "must be a multiple of 10, since hosts report their usage in such steps"
            errors.append(.invalid("spec.health.\(field.key)", JSONValue(percent), detail))
        }
        if policy.disk > policy.diskCritical {
            let detail = "must not exceed spec.health.diskCritical (\(policy.diskCritical))"
            errors.append(.invalid("spec.health.disk", JSONValue(policy.disk), detail))
        }
        return errors
    }

    private static func keyProblems(of cluster: EdgeCluster) -> [FieldError] {
        cluster.sshAuthorizedKeys.enumerated().compactMap { index, text in
            if cluster.isFIPS, SSHKey.lines(in: text).contains(where: isRefusedInFIPSMode) {
                return FieldError(.invalid, "spec.sshAuthorizedKeys[\(index)]", "with spec.fips, must be ECDSA or RSA")
            }
            if SSHKey.lines(in: text).allSatisfy(SSHKey.isValid) { return nil }
            // The value may be a private key, pasted by mistake.
            return FieldError(.invalid, "spec.sshAuthorizedKeys[\(index)]", SSHKey.requirement)
        }
    }

    private static func isRefusedInFIPSMode(_ line: String) -> Bool {
        SSHKey.keyType(in: line).map { !$0.hasPrefix("ssh-rsa") && !$0.hasPrefix("ecdsa-sha2-") } ?? false
    }

    private static func hostCountProblem(of cluster: EdgeCluster) -> FieldError? {
        let count = cluster.hostPools.reduce(0) { $0 + $1.hosts.count + $1.spares.count }
        guard count > EdgeCluster.hostLimit else { return nil }
        return .invalid(
            "spec.pools", JSONValue(count),
            "must name at most \(EdgeCluster.hostLimit) hosts: Kubernetes supports no more nodes")
    }

    /// Validates the whole seconds of a duration. The error quotes the value as the user wrote it.
    static func problem(
        of field: Field<Duration>, in view: some JSONView, at path: String, _ seconds: ClosedRange<Int>
    ) -> FieldError? {
        guard let value = view.json[path: field.path], let duration = Duration.decodeField(value),
            !seconds.contains(Int(duration.components.seconds))
        else { return nil }
        let (minimum, maximum) = (Duration.seconds(seconds.lowerBound), Duration.seconds(seconds.upperBound))
        return .invalid("\(path).\(field.key)", value, "must be from \(minimum.goNotation) to \(maximum.goNotation)")
    }
}
