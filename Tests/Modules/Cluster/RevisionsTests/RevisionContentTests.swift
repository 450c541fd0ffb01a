import CorbelAPI
import Revisions
import Testing

@Suite("Contents of a revision")
struct RevisionContentTests {
    @Test("The digest depends only on the content, and the name also on epoch and sequence")
    func derivesDigestAndName() {
        let resolved = ResolvedRevision(spec: RevisionFixture().revision.content)
        let one = ClusterRevision(resolved: resolved, namespace: "default", epoch: 1, sequence: 1)
        let two = ClusterRevision(resolved: resolved, namespace: "default", epoch: 2, sequence: 7)
        #expect(one.digest == two.digest)
        #expect(one.hasValidDigest)
        #expect(two.name == "berlin-2-7-\(one.digest.dropFirst(7).prefix(10))")
        #expect(one.precedes(two) && !two.precedes(one))
        #expect(one.signedBytes != two.signedBytes)
        var forged = one
        forged.json["spec", "os"] = ["image": "evil"]
        #expect(!forged.hasValidDigest)
        forged = one
        forged.signature = "c2lnbmVk"
        #expect(forged.signedBytes == one.signedBytes)
    }

    @Test("The digest is the SHA-256 of the content's canonical JSON, whatever else the revision has")
    func hashesOnlyContent() {
        let resolved = ResolvedRevision(spec: ["layers": [], "clusterName": "berlin"])
        var revision = ClusterRevision(resolved: resolved, namespace: "shop", epoch: 3, sequence: 4)
        revision.signature = "c2lnbmVk"
        revision.objectSignature = "c2lnbmVk"
        revision.observedGeneration = 2
        #expect(revision.content == resolved.spec)
        #expect(revision.contentDigest == "sha256:ce4b2eb34d0b7c45676c8015c8a7d8970ce48267ee77389585fb05ca4862eb60")
    }

    @Test("Placeholders of sensitive variables are filled, and those without a value stay")
    func fillsPlaceholders() {
        let tree: JSONValue = [
            "a": [
                .string("u:\(SecretPlaceholder.text(for: "p"))@\(SecretPlaceholder.text(for: "q"))"), "plain {{ x }}",
            ]
        ]
        #expect(SecretPlaceholder.variables(in: tree) == ["p", "q"])
        let filled = SecretPlaceholder.filling(tree, with: ["p": "1"])
        #expect(filled == ["a": [.string("u:1@\(SecretPlaceholder.text(for: "q"))"), "plain {{ x }}"]])
    }
}
