import CorbelAPI

/// The user's stages in a task. A failed stage fails the task that ran it, and no other:
///
///     stage                               | its failure arrives as      | then
///     around the writing of a slot        | a failed action             | Failed; nothing has changed yet
///     of a boot that the task requested   | a failing health signal     | rollback, without waiting for the deadline
///     of a joining host                   | a failed action             | rollback; a reboot if the hub is lost
///     reconcile                           | a failed action             | rollback
///     reconcile, before the task's reboot | a failed action             | next step: it runs again after the boot
///     any, during a rollback              | either                      | next step
extension HostStateMachine {
    /// Returns the stages before or after the writing of the task's new slot.
    func slotStages(of progress: TaskProgress, isWritten: Bool) -> [HostAction.Operation] {
        guard progress.newSlot != nil, let target = progress.task.target else { return [] }
        let occasion: SlotOccasion =
            switch (progress.task.type, isWritten) {
            case (.bootstrap, false): .beforeInstall
            case (.bootstrap, true): .afterInstall
            case (_, false): .beforeUpgrade
            case (_, true): .afterUpgrade
            }
        return [.runStages(occasion, of: target)]
    }

    /// Rolls the task back if it has requested this boot. Waiting would not help: boot stages do not run again.
    mutating func stageOfBootFailed(_ message: String) {
        if record.current?.isValidatingBoot == true { rollBack(.host, .stageFailed, message) }
    }
}

extension TaskProgress {
    /// Whether the task validates a boot that it has requested.
    var isValidatingBoot: Bool { step == .validating && (newSlot != nil || task.type == .reboot) }

    /// Whether the rollback of a reboot may be failing because of the stages of this boot. It must then still reboot.
    var mayBeBrokenByBoot: Bool {
        task.type == .reboot && step == .configuringBack
            && [.stageFailed, .notHealthy, .hubUnreachable].contains(reason)
    }

    /// Whether the task continues if a stage fails in the current step.
    var outlastsFailedStage: Bool { step.isRollingBack || step == .configuring && task.type == .reboot }
}
