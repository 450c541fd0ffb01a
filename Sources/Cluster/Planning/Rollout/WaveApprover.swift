public import CorbelAPI
public import Effects
public import Reports
public import ResourceClient
import Revisions

/// Reviews and approves the updates of the waves that `FleetRollout` chooses.
public struct WaveApprover: Sendable {
    private let template: Approval
    private let client: any ResourceClient
    private let images: ImageCatalog
    private let time: any TimeSource

    /// - Parameter approval: The approval for each update. Its `time` is set when an update is approved.
    public init(_ approval: Approval, client: any ResourceClient, images: ImageCatalog, time: any TimeSource) {
        template = approval
        self.client = client
        self.images = images
        self.time = time
    }

    private var approval: Approval {
        var approval = template
        approval.time = time.now
        return approval
    }

    /// Sets the `blocker` of each member whose update awaits approval.
    ///
    /// - Parameter progress: Called before each update is checked.
    public func review(_ members: inout [FleetMember], progress: (ClusterUpdate) -> Void) async throws {
        var preflight = UpdatePreflight(client: client, images: images)
        for index in members.indices where members[index].update.awaitsApproval {
            let update = members[index].update
            progress(update)
            members[index].review(for: approval, after: try await preflight.check(update, now: time.now))
        }
    }

    /// Approves as many updates as the wave has. Hours may have passed since the first review, so each update is
    /// reviewed again, and a blocked update is replaced by the next pending one.
    public func approve(
        _ wave: FleetRollout.Wave, in members: inout [FleetMember], progress: (String) -> Void
    ) async throws {
        var preflight = UpdatePreflight(client: client, images: images)
        var remaining = wave.members.count
        for index in members.indices where remaining > 0 && members[index].isPending {
            let name = members[index].update.name
            try await approve(&members[index], checkedBy: &preflight)
            if let blocker = members[index].blocker {
                progress("skipped \(name): \(blocker)")
            } else {
                remaining -= 1
                progress("wave \(wave.number): approved \(name)")
            }
        }
    }

    /// Approves the member's update, or records the blocker. Throws only errors that affect all updates.
    private func approve(_ member: inout FleetMember, checkedBy preflight: inout UpdatePreflight) async throws {
        let update = member.update
        do {
            member.review(for: approval, after: try await preflight.check(update, now: time.now))
            if member.blocker == nil { member.update = try await client.approve(update, approval) }
        } catch let error as StatusError where [.forbidden, .invalid, .notFound, .conflict].contains(error.reason) {
            member.blocker = UserFacingError(response: error).message
        } catch let error as UserFacingError {
            member.blocker = error.message
        }
    }
}
