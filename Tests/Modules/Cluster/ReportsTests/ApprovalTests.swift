import CorbelAPI
import Reports
import Testing

@Suite("Approvals")
struct ApprovalTests {
    @Test("An approval is for exactly one revision, and must allow its downtime")
    func approvesOneRevision() throws {
        let approval = Approval(by: "ada", time: Timestamp(seconds: 0), allowsDowntime: false)
        let patch = try #require(try approval.patch(Samples.update()))
        #expect(patch["spec", "approval", "revision"] == "site-1-2-0123456789")
        #expect(patch["spec", "approval", "by"] == "ada")
        #expect(try approval.patch(Samples.update([:], spec: Samples.approval)) == nil)
        let down = Samples.update(plan: ["downtime": "the API server is down"])
        let failure = #expect(throws: UserFacingError.self) { try approval.patch(down) }
        #expect(failure?.hint.contains("--downtime") == true)
        let allowed = Approval(by: "ada", time: Timestamp(seconds: 0), allowsDowntime: true)
        #expect(try allowed.patch(down)?["spec", "approval", "downtime"] == true)
        #expect(throws: UserFacingError.self) { try approval.patch(Samples.update(["phase": "Completed"])) }
    }

    @Test("Downtime that the site discovers later is approved after the update itself")
    func approvesLaterDowntime() throws {
        let waits: JSONValue = [["reason": "DowntimeNotApproved", "message": "two of three members"]]
        let update = Samples.update(["phase": "Progressing", "waits": waits], spec: Samples.approval)
        #expect(update.missingDowntime == "two of three members")
        let approval = Approval(by: "ada", time: Timestamp(seconds: 0), allowsDowntime: true)
        #expect(try approval.patch(update)?["spec", "approval", "downtime"] == true)
    }

    @Test(
        "An approved update may be allowed to start outside the maintenance windows, and keeps what was approved before"
    )
    func approvesOutsideWindows() throws {
        var approval = Approval(by: "ada", time: Timestamp(seconds: 0), allowsDowntime: true)
        #expect(try approval.patch(Samples.update())?["spec", "approval", "outsideWindows"] == .null)
        var update = Samples.update([:], spec: Samples.approval)
        update.json["spec", "approval", "downtime"] = true
        (approval.allowsDowntime, approval.ignoresWindows) = (false, true)
        let patch = try #require(try approval.patch(update))
        #expect(patch["spec", "approval", "outsideWindows"] == true && patch["spec", "approval", "downtime"] == true)
        update.json["spec", "approval", "outsideWindows"] = true
        #expect(try approval.patch(update) == nil)
        approval.ignoresWindows = false
        #expect(try approval.patch(update) == nil)
    }

    @Test("An approved update may be allowed to ignore system pods, and a later approval keeps that")
    func ignoresSystemPods() throws {
        var approval = Approval(by: "ada", time: Timestamp(seconds: 0), allowsDowntime: false, ignoresSystemPods: true)
        var update = Samples.update([:], spec: Samples.approval)
        #expect(try approval.patch(update)?["spec", "approval", "ignoreSystemPods"] == true)
        update.json["spec", "approval", "ignoreSystemPods"] = true
        #expect(try approval.patch(update) == nil)
        (approval.ignoresSystemPods, approval.ignoresWindows) = (false, true)
        #expect(try approval.patch(update)?["spec", "approval", "ignoreSystemPods"] == true)
    }

    @Test("The approval of a host applies to the key that was compared")
    func approvesHostKey() throws {
        var host = EdgeHost(namespace: "default", name: "a")
        let digest = String(repeating: "ab", count: 32)
        host.json["status", "publicKeyDigest"] = .string(digest)
        let expected: JSONValue = ["spec": ["approved": true, "signingRequestDigest": .string(digest)]]
        #expect(try HostApproval(code: "ABAB-ABAB-ABAB-ABAB-ABAB").patch(host) == expected)
        let refusals: [(String?, String)] = [
            ("abababababababababac", "another pairing code, abab-abab-abab-abab-abab"),
            ("abababab", "is not a pairing code"), (nil, "any machine can use the name"),
        ]
        for (code, reason) in refusals {
            let error = #expect(throws: UserFacingError.self) { try HostApproval(code: code).patch(host) }
            #expect(error?.message.contains(reason) == true)
        }
        host.registrationToken = "abcdef"
        #expect(try HostApproval(code: nil).patch(host) == expected)
        host.isApproved = true
        #expect(try HostApproval(code: nil).patch(host) == nil)
    }
}
