import CorbelAPI
import EdgeClusterController
import Reports
import Revisions
import YAML

extension PlanInput {
    /// Whether the cluster refers to a profile, a pack or a Secret that does not exist.
    var lacksObjects: Bool {
        let lacksProfile = cluster.profiles.contains { $0.profile(among: profiles) == nil }
        return lacksProfile || !request.input.missingPacks.isEmpty
            || (cluster.variableSecretNames + settingsSecretNames).contains { projectSecrets[$0] == nil }
    }

    /// The errors in the Secrets with the cluster's user data, its DNS key and the key of its bucket.
    var secretFailures: [FailedPlan] { [userDataFailure, dnsKeyFailure, bucketKeyFailure].compactMap(\.self) }

    private var bucketKeyFailure: FailedPlan? {
        guard let name = cluster.backup.bucket?.credentialsFrom?.name else { return nil }
        let secret = projectSecrets[name]
        let missing = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"].filter { secret?.encodedData[$0] == nil }
        if missing.isEmpty { return nil }
        let problem = secret == nil ? "does not exist" : "lacks \(missing.joined(separator: " and "))"
        let failure = UserFacingError(
            "\(cluster.name) cannot store snapshots: spec.backup.s3.credentialsFrom: the Secret \(name) \(problem)",
            hint: "nothing was changed")
        return FailedPlan(cluster: cluster.key, failure: failure, lacksObjects: secret == nil)
    }

    private var dnsKeyFailure: FailedPlan? {
        guard let name = cluster.dnsKeySecretName else { return nil }
        do {
            _ = try TSIGKey(projectSecrets[name], named: name)
            return nil
        } catch {
            let failure = UserFacingError(
                "\(cluster.name) cannot update its DNS name: \(error.message)", hint: "nothing was changed")
            return FailedPlan(cluster: cluster.key, failure: failure, lacksObjects: projectSecrets[name] == nil)
        }
    }

    private var userDataFailure: FailedPlan? {
        guard let name = cluster.userDataSecretName else { return nil }
        let secrets = userDataSecrets
        guard let problem = ClusterValidation.userDataProblem(of: cluster, secrets: secrets, readYAML: Self.readYAML)
        else { return nil }
        let failure = UserFacingError(
            "\(cluster.name) cannot use its user data: \(problem)", hint: "correct the user data; nothing was changed")
        return FailedPlan(cluster: cluster.key, failure: failure, lacksObjects: projectSecrets[name] == nil)
    }

    var userDataWarnings: [Finding] {
        ClusterValidation.userDataWarnings(of: cluster, secrets: userDataSecrets, readYAML: Self.readYAML)
            .map { Finding(.warns, .userDataWarning, message: $0) }
    }

    private var userDataSecrets: [Secret] {
        [cluster.userDataSecretName, EdgeCluster.userDataDocumentName(cluster.name)]
            .compactMap { name in name.flatMap { projectSecrets[$0] } }
    }

    static func readYAML(_ text: String) throws(YAMLSyntaxError) -> JSONValue {
        do {
            return try JSONValue(yaml: text)
        } catch {
            throw YAMLSyntaxError(line: error.line, column: error.column)
        }
    }
}

extension ClusterPlan {
    /// The error about the objects that the cluster's API server refuses.
    var objectFailure: FailedPlan? {
        let refused = (preflight?.findings ?? []).filter { $0.reason == .objectRefused && $0.severity == .blocks }
        guard let first = refused.first else { return nil }
        let more = refused.count > 1 ? " (and \(refused.count - 1) more)" : ""
        let failure = UserFacingError(
            "\(plan.clusterName) cannot take this change: \(first.message)\(more)",
            hint: "\(first.remedy); nothing was changed")
        let summary = UserFacingError(
            "\(plan.clusterName) cannot take this change: see the findings that block it", hint: "nothing was changed")
        let key = EdgeCluster.key(namespace: namespace, name: plan.clusterName)
        return FailedPlan(cluster: key, failure: failure, summary: summary)
    }
}
