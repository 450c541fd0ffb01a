import APIServer
import CorbelAPI

/// Leaves the planning of updates to the hub: users only decide on the updates that it has planned. An approval
/// applies to exactly the revision that an update leads to, and lasts. The hub records who gave it and when.
struct ApprovalAdmission: AdmissionPlugin {
    /// The fields of an approval that the user sets. The hub fills in the others.
    private static let words = ["approved", "revision", "downtime", "outsideWindows", "ignoreSystemPods"]

    let kinds: Set<GroupKind>? = [ClusterUpdate.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        // Approvals that the hub writes were given elsewhere: to a site, or in an EdgeCluster.
        guard request.subresource.isEmpty, request.user.name != HubServer.systemUser.name else {
            return request.object
        }
        guard let old = request.old else { throw Self.refusal(toCreate: request) }
        // The plan defines what carrying out the update means, including its downtime.
        guard request.object.spec["plan"] == old.spec["plan"] else {
            throw StatusError.invalid(
                old.groupKind, old.name,
                [.forbidden("spec.plan", "only the hub plans updates; approve this one, or change the EdgeCluster")])
        }
        var update = ClusterUpdate(request.object)
        try requireLasting(approvalOf: ClusterUpdate(old), in: update)
        let before = old.spec["approval"]
        guard let approval = update.spec["approval"], approval.objectValue != nil, approval != before else {
            return request.object
        }
        let isNews = Self.words.contains { approval[$0] != before?[$0] }
        if isNews, approval["approved"] == true, !update.isApproved {
            let rule = "must be \(update.toRevision), the revision that the update leads to"
            throw StatusError.invalid(
                update.groupKind, update.name,
                [.invalid("spec.approval.revision", approval["revision"] ?? .null, rule)])
        }
        if isNews, update.isApproved, approval["downtime"] != true, let downtime = update.plan["downtime"] {
            // The update would start, and then wait for this consent halfway through.
            let rule = "must be true, because the update causes downtime: \(downtime.stringValue ?? "")"
            throw StatusError.invalid(
                update.groupKind, update.name,
                [.invalid("spec.approval.downtime", approval["downtime"] ?? .null, rule)])
        }
        update.json["spec", "approval", "by"] = isNews ? .string(request.user.name) : before?["by"]
        update.json["spec", "approval", "time"] = isNews ? .string(request.now.rfc3339) : before?["time"]
        return Unstructured(update)
    }

    /// Refuses to withdraw an approval. The site may have begun without being heard from since, and the hub would
    /// no longer expect that.
    private func requireLasting(approvalOf old: ClusterUpdate, in new: ClusterUpdate) throws {
        guard old.isApproved, !old.isFinal, new.spec["approval", "approved"] != true else { return }
        let name = "\(new.name) -n \(new.namespace)"
        throw StatusError.invalid(
            new.groupKind, new.name,
            [
                .forbidden(
                    "spec.approval.approved",
                    "an approval cannot be withdrawn, because the site may have begun; run `corbel rollout pause "
                        + "\(name)` or `corbel rollout abort \(name)`")
            ])
    }

    /// Returns the error for an update that the hub has not planned. It would name neither hosts nor downtime, and
    /// nothing would define where it leads.
    private static func refusal(toCreate request: AdmissionRequest) -> StatusError {
        .forbidden(
            request.definition.groupResource, request.object.name,
            "the hub creates an update when the desired state of an EdgeCluster differs from what it runs. Approve "
                + "that update, or approve the change in the EdgeCluster itself: spec.update.approvedRevision")
    }
}

/// Restricts approvals within an EdgeCluster to users who may approve its updates.
struct IntentApprovalAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let (new, old) = (request.object.spec["update"], request.old?.spec["update"])
        guard request.subresource.isEmpty,
            EdgeCluster.approvals.contains(where: { new?[$0] != nil && new?[$0] != old?[$0] })
        else { return request.object }
        let wish = RequestAttributes(
            user: request.user, verb: "patch", resource: ClusterUpdate.definition.groupResource,
            namespace: request.object.namespace)
        guard await authorizer.allows(wish) else { throw wish.refusal }
        return request.object
    }
}
