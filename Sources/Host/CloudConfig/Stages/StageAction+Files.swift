extension StageAction {
    /// Replaces a file atomically, with its mode and owner.
    ///
    /// A script does this because symbolic links must be resolved in the system that it changes, which may not be the
    /// booted one.
    ///
    /// - Parameters:
    ///   - mode: If `nil`, an existing file keeps its mode, and a new one gets 0644.
    ///   - owner: The argument of chown(1); empty for no change.
    ///   - filter: A shell command that turns the input into the content. `$1` is the path.
    static func file(
        _ field: String, at path: String, _ input: StageText, mode: Int? = 0o644, owner: String = "",
        filter: String = "cat"
    ) -> StageAction {
        let script = """
            mkdir -p "${1%/*}/"
            new=$(mktemp "${1%/*}/.corbel.XXXXXX")
            trap 'rm -f "$new"' EXIT
            if [ -z "$2" ] && [ -f "$1" ]; then cp -p "$1" "$new"; else set -- "$1" "${2:-644}" "$3"; fi
            { \(filter); } > "$new"
            [ -z "$3" ] || chown -h -- "$3" "$new"
            [ -z "$2" ] || chmod "$2" "$new"
            sync "$new"
            mv -fT "$new" "$1"
            sync "${1%/*}/"
            """
        return StageAction(field, script: script, [path, octal(mode), owner], input: input)
            .changing([path], by: filter.contains("$1") ? .edit : .replace)
    }

    /// Replaces the lines of a file that match an extended regular expression. The new ones go to its end.
    static func lines(_ field: String, in path: String, matching pattern: String, _ lines: [String]) -> StageAction {
        let filter = #"[ ! -f "$1" ] || grep -vE -e \#(pattern.shellQuoted) "$1" || [ $? = 1 ] || exit; cat"#
        return file(field, at: path, StageText(lines: lines), mode: nil, filter: filter)
    }

    /// Creates a directory with its parents. An existing one gets the mode and the owner, if they are given.
    static func directory(_ field: String, at path: String, mode: Int?, owner: String) -> StageAction {
        let script = """
            mkdir -p "$1"
            [ -z "$3" ] || chown -- "$3" "$1"
            [ -z "$2" ] || chmod "$2" "$1"
            """
        return StageAction(field, script: script, [path, octal(mode), owner])
            .changing([path], detail: [mode == nil ? "" : "mode", owner.isEmpty ? "" : "owner"])
    }

    private static func octal(_ mode: Int?) -> String { mode.map { String($0, radix: 8) } ?? "" }
}

extension String {
    /// The text as one word of a shell command.
    var shellQuoted: String { "'" + replacing("'", with: #"'\''"#) + "'" }
}
