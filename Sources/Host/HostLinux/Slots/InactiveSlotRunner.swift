import CorbelAPI
public import Effects

/// Runs programs of the system in the slot that is not booted. They see the files, libraries and services of the booted
/// system, and the programs that they start are the booted system's.
///
/// Each command mounts the slot read-only in a mount namespace of its own. The mount, and the loop device of a slot
/// that is a file, end with the command's last process, however that ends.
public struct InactiveSlotRunner: CommandRunner {
    /// The exit statuses with which ``script`` reports its own failures. They are outside of those that shells use.
    private static let cannotMount: Int32 = 240
    private static let noProgram: Int32 = 241

    /// Takes the slot's device, the mount point, the program and its arguments. With Secure Boot, the slot is verified,
    /// since somebody may have changed it while the machine was off.
    private static let script = """
        device=$1 root=$2 program=$3
        shift 3
        if grep -qs ' corbel[.]signed=' /proc/cmdline; then
            export CORBEL_SLOT_DEVICE="$device"
            /usr/lib/corbel/signed-system inactive "$device" "$root" < /dev/null
        else
            mkdir -p "$root" && mount -o ro "$device" "$root"
        fi || exit \(cannotMount)
        case $program in /*) places=/ ;; *) places=$(echo "$PATH" | tr : ' ') ;; esac
        for place in $places; do
            file=$root${place%/}/${program#/}
            if [ -f "$file" ] && [ -x "$file" ]; then exec "$file" "$@"; fi
        done
        exit \(noProgram)
        """

    private let slots: PartitionSlots
    private let commands: any CommandRunner
    private let mountPoint: String

    /// - Parameter mountPoint: The directory at which the programs find their own system.
    public init(slots: PartitionSlots, commands: any CommandRunner, mountPoint: String = "/run/corbel-inactive-slot") {
        self.slots = slots
        self.commands = commands
        self.mountPoint = mountPoint
    }

    /// - Throws: `notFound` if the slot does not have the program, and `ioError` if it contains no complete OS image or
    ///   cannot be mounted.
    public func run(_ command: Command) async throws -> CommandResult {
        let slot = try await slots.bootedSlot().other
        guard case .complete = try await slots.content(of: slot) else {
            throw EffectError(.ioError, "slot \(slot.rawValue) contains no complete OS image")
        }
        var wrapped = command
        wrapped.program = "unshare"
        // With slave propagation, the namespace does not keep pod volumes mounted after kubelet has unmounted them.
        let shell = ["--mount", "--propagation", "slave", "sh", "-c", Self.script, "sh"]
        wrapped.arguments = shell + [slots.path(of: slot), mountPoint, command.program] + command.arguments
        let result = try await run(wrapped, for: command)
        switch result.termination {
        case .exited(Self.cannotMount):
            throw EffectError(.ioError, "cannot mount slot \(slot.rawValue): \(result.failureReason)")
        case .exited(Self.noProgram):
            throw EffectError(.notFound, "the OS image in slot \(slot.rawValue) has no \(command.program)")
        default: return result
        }
    }

    /// Runs `wrapped`, and names the program of `command` in its errors.
    private func run(_ wrapped: Command, for command: Command) async throws -> CommandResult {
        do {
            return try await commands.run(wrapped)
        } catch let error as EffectError where error.code == .timeout {
            throw EffectError(.timeout, "\(command.program) did not finish within \(command.timeout.goNotation)")
        } catch let error as EffectError {
            throw EffectError(.ioError, "cannot run \(command.program) from the inactive slot: \(error.message)")
        }
    }
}
