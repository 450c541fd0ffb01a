/// A shell script that changes a host. Whatever may be secret is in its input, because all users can read the
/// arguments of a process.
public struct StageAction: Sendable, Hashable {
    /// How long an action may run.
    public static let timeout = Duration.seconds(600)
    /// The environment variable that is set if the action runs in a system that is not booted.
    public static let chrootVariable = "CORBEL_CHROOT"

    /// The path of the field that the action carries out, such as `stages.boot[0].files[1]`.
    public var field: String
    /// The arguments of `sh`.
    public var arguments: [String]
    public var input: StageText
    /// Whether the action's messages may repeat a secret.
    public var printsSecrets = false
    /// What the action changes; `nil` if that is never undone, or is a grant.
    public var change: FileChange?
    /// The access that the action gives.
    var grants: [Grant] = []

    /// Creates an action from one of Corbel's own scripts. It ends at its first error, and can call `is_booted`,
    /// `has_systemd`, and `if_active VERB UNIT`.
    init(_ field: String, script: String, _ arguments: [String] = [], input: StageText = StageText("")) {
        self.field = field
        self.arguments = ["-c", Self.functions + script, "sh"] + arguments
        self.input = input
    }

    /// Creates an action from a user's shell command.
    init(_ field: String, command: StageText, isSecret: Bool) {
        self.field = field
        arguments = ["-c", #"eval "$(cat)""#]
        input = command
        printsSecrets = isSecret
    }

    private static let functions = """
        set -eu
        is_booted() { [ -z "${\(chrootVariable)-}" ]; }
        has_systemd() { is_booted && [ -d /run/systemd/system ]; }
        if_active() { if has_systemd && systemctl --quiet is-active "$2"; then systemctl --no-block "$1" "$2"; fi; }

        """
}
