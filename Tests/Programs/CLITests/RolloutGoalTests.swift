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
    func goals(goal: RolloutGoal, outcome: RolloutOutcome, isMet: Bool) {
        #expect(goal.isMet(by: outcome) == isMet)
    }

    @Test("A watch also lasts while the update waits for a decision or a maintenance window")
    func watch() {
        for outcome in [RolloutOutcome.paused, .pendingApproval, .outsideWindow] {
            #expect(RolloutGoal.completion.isEnd(outcome) && !RolloutGoal.end.isEnd(outcome))
        }
        #expect(RolloutGoal.end.isEnd(.completed) && RolloutGoal.end.isEnd(.halted("")))
    }
}
