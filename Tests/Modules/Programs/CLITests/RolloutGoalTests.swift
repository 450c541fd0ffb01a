import Reports
import Testing

@testable import CLI

@Suite("Goals for an update")
struct RolloutGoalTests {
    @Test(
        "What counts as success depends on what was requested",
        arguments: [
            (RolloutGoal.completion, RolloutOutcome.completed, true), (.completion, .halted(""), false),
            (.completion, .aborted, false), (.pause, .paused, true), (.pause, .halted(""), false),
            (.abort, .aborted, true), (.completion, .outsideWindow, true), (.abort, .outsideWindow, false),
            (.abort, .completed, false), (.end, .completed, true), (.end, .halted(""), false),
        ])
    func successDependsOnGoal(goal: RolloutGoal, outcome: RolloutOutcome, isMet: Bool) {
        #expect(goal.isMet(by: outcome) == isMet)
    }

    @Test("A watch also lasts while the update waits for a decision or a maintenance window")
    func watchContinuesWhileUpdateWaits() {
        for outcome in [RolloutOutcome.paused, .pendingApproval, .outsideWindow] {
            #expect(RolloutGoal.completion.stopsWaiting(at: outcome) && !RolloutGoal.end.stopsWaiting(at: outcome))
        }
        #expect(RolloutGoal.end.stopsWaiting(at: .completed) && RolloutGoal.end.stopsWaiting(at: .halted("")))
    }
}
