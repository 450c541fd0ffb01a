extension StageAction {
    /// Creates a user unless it exists.
    ///
    /// Homes outlast the system and its /etc/passwd. So a user gets the ID that owns its home, and a new one gets an ID
    /// that owns no other home. The password `*` matches nothing, but does not make sshd refuse keys, as `!` can.
    static func account(_ field: String, _ user: String, home: String, group: String, options: [String]) -> Self {
        let script = #"""
            home=$2 group=$3; shift 3
            id "$user" > /dev/null 2>&1 && exit
            record
            [ -z "$group" ] || groupadd -f "$group"
            case " $* " in *" -g "* | *" -N "*) ;; *) ! getent group "$user" || set -- -g "$user" "$@" ;; esac
            first=1000
            for id in $(stat -c %u /home/* 2> /dev/null); do
                [ $id -lt $first ] || [ $id -ge 60000 ] || first=$((id + 1))
            done
            if id=$(stat -c %u "$home" 2> /dev/null) && ! getent passwd $id; then set -- -u $id "$@"; fi
            useradd -K UID_MIN=$first -p '*' -d "$home" "$@" "$user"
            """#
        return granting(Grant(user: user, kind: .account), field, script: script, [home, group] + options)
    }

    static func group(_ field: String, _ name: String) -> Self { Self(field, script: #"groupadd -f "$1""#, [name]) }

    /// Adds a user to a group, which is created if necessary. A membership that exists already is not Corbel's.
    static func member(_ field: String, _ user: String, of group: String) -> Self {
        let script = #"""
            groupadd -f "$2"
            id -nG "$user" | tr ' ' '\n' | grep -qxF "$2" || { record; usermod -aG "$2" "$user"; }
            """#
        return granting(Grant(user: user, kind: .group, detail: group), field, script: script, [group])
    }

    static func password(_ field: String, _ user: String, _ password: String, isHash: Bool) -> Self {
        var action = granting(
            Grant(user: user, kind: .password), field, script: "record; chpasswd\(isHash ? " -e" : "")")
        action.input = StageText(lines: ["\(user):\(password)"])
        return action
    }

    static func sudo(_ field: String, _ user: String, rules: [String]) -> [Self] {
        let grant = Grant(user: user, kind: .sudo)
        var write = file(field, at: sudoersFile(user), StageText(lines: rules.map { "\(user) \($0)" }), mode: 0o440)
        write.grants = [grant]
        write.change = nil
        return [granting(grant, field, script: "record"), write]
    }

    /// Adds the missing keys to a user's `authorized_keys`.
    static func authorize(_ field: String, _ keys: [String], for user: String) -> Self {
        var action = editKeys(
            field, of: user, keys,
            filter: #"sed '$a\' authorized_keys && { grep -vxFf authorized_keys || [ $? = 1 ]; }"#)
        action.grants = keys.map { Grant(user: user, kind: .key, detail: $0) }
        return action
    }

    /// Returns the action with only the allowed grants; `nil` if it gives none of them.
    func limitingAccess(to allowed: Set<Grant>) -> Self? {
        let kept = grants.filter(allowed.contains)
        if kept.count == grants.count { return self }
        // Only keys are given several at a time.
        return kept.first.map { .authorize(field, kept.map(\.detail), for: $0.user) }
    }

    /// Removes all keys that Corbel has added, except for the given ones.
    static func revokeKeys(of user: String, except keys: [String]) -> Self {
        let filter = #"""
            kept=$(cat)
            while IFS= read -r line || [ -n "$line" ]; do
                case $line in *" \#(Grant.keyMarker)") printf '%s\n' "$kept" | grep -qxF -e "$line" || continue ;; esac
                printf '%s\n' "$line" || exit
            done < authorized_keys
            """#
        return editKeys("the removal of keys of \(user)", of: user, keys, filter: filter)
    }

    /// Takes back a grant other than a key. The home of a deleted user stays.
    static func revoke(_ grant: Grant) -> Self {
        let command =
            switch grant.kind {
            case .account: #"if has_systemd; then loginctl terminate-user "$1" || true; fi; userdel -f "$1""#
            case .password: #"usermod -p '*' "$1""#
            case .group: #"if id -nG "$1" | tr ' ' '\n' | grep -qxF "$2"; then gpasswd -d "$1" "$2"; fi"#
            case .sudo, .key: ":"
            }
        let script = #"if id "$1" > /dev/null 2>&1; then \#(command); fi; shift 2; rm -f "$@""#
        let files = (grant.kind == .sudo ? [sudoersFile(grant.user)] : []) + [grant.path]
        return Self("the removal of \(grant.name)", script: script, [grant.user, grant.detail] + files)
    }

    /// sudo skips files with a dot in their name.
    private static func sudoersFile(_ user: String) -> String {
        "/etc/sudoers.d/corbel-" + user.replacing(".", with: "+")
    }

    /// Returns an action whose script has `$user`, and calls `record` before it gives the access.
    private static func granting(_ grant: Grant, _ field: String, script: String, _ arguments: [String] = []) -> Self {
        let start = """
            user=\(grant.user.shellQuoted) grant=$1
            record() { [ -e "$grant" ] || { mkdir -p \(Grant.directory) && : > "$grant" && sync "$grant"; }; }

            """
        var action = Self(field, script: start + script, [grant.path] + arguments)
        action.grants = [grant]
        return action
    }

    /// Replaces a user's `authorized_keys` with the output of `filter`, whose input is the keys.
    ///
    /// The user does this: root would follow symbolic links in the home to any file.
    private static func editKeys(_ field: String, of user: String, _ keys: [String], filter: String) -> Self {
        let edit = """
            umask 077 && mkdir -p "$1/.ssh" && cd "$1/.ssh" && touch authorized_keys &&
            { \(filter); } > authorized_keys.new && sync authorized_keys.new &&
            mv -fT authorized_keys.new authorized_keys && sync .
            """
        let script = #"""
            home=$(getent passwd "$1" | cut -d : -f 6)
            [ -n "$home" ] || { echo "the user $1 does not exist; add it under users" >&2; exit 1; }
            [ -d "$home" ] || { mkdir -p "$home"; chmod 700 "$home"; chown "$1:" "$home"; }
            exec runuser -u "$1" -- sh -c "$2" sh "$home"
            """#
        let lines = keys.map { "\($0) \(Grant.keyMarker)" }
        return Self(field, script: script, [user, edit], input: StageText(lines: lines))
    }
}
