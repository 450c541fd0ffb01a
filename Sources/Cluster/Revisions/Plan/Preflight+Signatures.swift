import CorbelAPI

extension Preflight {
    /// Returns a finding for each image that hosts have to download, but that none of their trusted keys has signed.
    ///
    /// - Parameters:
    ///   - running: The revision whose images the cluster's hosts have already; `nil` for a new cluster.
    ///   - signers: As in `ContentCheck.imageSigners`. An image without an entry passes.
    ///   - affected: The hosts that the change affects.
    static func untrustedImages(
        of target: ClusterRevision, after running: ClusterRevision?, signers: [String: String],
        for affected: [PlanRecord.Host], on hosts: [EdgeHost], joining: Set<String>
    ) -> [Finding] {
        let pools = target.distinctPools(after: running)
        return pools.flatMap { pool -> [Finding] in
            let names = affected.filter { pool == nil ? !pools.contains($0.poolID) : $0.poolID == pool }.map { $0.name }
            return untrustedImages(
                of: target.forPool(pool), after: running?.forPool(pool), signers: signers,
                on: hosts.filter { names.contains($0.name) }, joining: joining)
        }
    }

    private static func untrustedImages(
        of target: ClusterRevision, after running: ClusterRevision?, signers: [String: String], on hosts: [EdgeHost],
        joining: Set<String>
    ) -> [Finding] {
        let known = (running?.imageFiles ?? []).map { ImageDigest.of(reference: $0) }
        return target.architectures.flatMap { architecture -> [Finding] in
            let (system, kubernetes, agent) = target.imageFiles(for: architecture)
            return [system, kubernetes, agent].compactMap { image -> Finding? in
                guard let image, let digest = ImageDigest.of(reference: image), let signer = signers[digest] else {
                    return nil
                }
                let refusing = hosts.filter { host in
                    let hasImage =
                        [host.os.digest, host.agentImage].contains(digest)
                        || known.contains(digest) && !joining.contains(host.name)
                    let keys = host.inventory.imageKeys
                    return host.inventory.architecture == architecture && !hasImage && !keys.isEmpty
                        && !keys.contains(signer)
                }
                return refusal(of: image, signedBy: signer, on: refusing)
            }
        }
    }

    private static func refusal(of image: String, signedBy signer: String, on hosts: [EdgeHost]) -> Finding? {
        guard let first = hosts.first else { return nil }
        let signature = signer.isEmpty ? "is not signed" : "is signed with the key \(signer.prefix(12))"
        let trusted = first.inventory.imageKeys.map { $0.prefix(12) }.joined(separator: ", ")
        let count = hosts.count > 1 ? "; \(hosts.count) hosts would refuse it" : ""
        let otherWay = signer.isEmpty ? "" : ", or add its key to their trusted-keys (docs/reference/agent.md#files)"
        return Finding(
            .blocks, .imageNotTrusted, host: first.name,
            message: "\(image.prefix { $0 != "@" }) \(signature), but \(first.name) trusts only \(trusted)\(count)",
            remedy: "build the image with --key and a key that the hosts trust" + otherWay)
    }
}
