/// The scripts that record what a path was before actions changed it, and that bring it back. Each can be repeated
/// after a power cut.
///
/// A record is in the store that is lost or rolled back together with its path, so it needs no notion of slots.
///
///     <store>/<digest of the path>/
///         path       written last and removed first: without it, the record does not count
///         mount      the mount point that had the path
///         before     the original; missing if there was none
///         written    the fingerprint of what Corbel has left there
///         pending    while an action runs: the fingerprint from before it
///         owners     the IDs of the actions; empty for a directory that only holds their files
///     <store>/once-…  an undone action that no stage would repeat after a rollback; contains its mount point
public enum Originals {
    /// The stores for a slot's `/etc`, for its other directories, for the machine, and for this boot. The script
    /// `stages` looks for them too.
    public static let stores = ["/etc", "/var/cache", "/var/lib", "/run"].map { $0 + "/corbel/originals" }

    /// Prints a line for each record, with its directory and owners, and `undone ID` for each action that may return.
    public static let inventory = action(
        #"""
        for store in $stores; do
            for record in "$store"/*; do
                if [ -f "$record" ]; then
                    ! mountpoint -q "$(cat "$record")" || echo "undone ${record##*/}"
                elif [ -e "$record/path" ]; then
                    path=$(cat "$record/path")
                    # A later stage may mount its disk.
                    mountpoint -q "$(cat "$record/mount")" || continue
                    settle
                    # It may have the only copy of a key that Secrets are encrypted with.
                    [ ! -f "$path" ] || ! grep -qs EncryptionConfiguration "$path" || continue
                    # A new OS image boots with the former static pods, which do not start without their files.
                    if [ -f "$path" ] && ! exists "$record/before"; then
                        ! sed -n 's/^ *- --[^=]*=//p' /etc/kubernetes/manifests/* | grep -qxF "$path" || continue
                    fi
                    echo "$record" $(cat "$record/owners")
                fi
            done
        done
        """#, [])

    /// Prints the path that a record is for.
    public static func path(of record: String) -> StageAction { action(#"cat "$1/path""#, [record]) }

    /// Returns what to run before the action with this ID.
    public static func begin(_ id: String, _ kind: FileChange.Kind, _ paths: [String]) -> StageAction {
        let script = #"""
            id=$1 kind=$2; shift 2
            if [ $kind = links ]; then
                rm -rf $copy; mkdir -m 700 $copy; mkdir -p "$copy$1"; cp -aT "$1" "$copy$1"
            else
                for path; do remember ''; done
            fi
            """#
        return action(script, [id, kind.rawValue] + paths)
    }

    /// Returns what to run after the action with this ID, even if that has failed.
    public static func end(_ id: String, _ kind: FileChange.Kind, _ paths: [String], isDone: Bool) -> StageAction {
        let script = #"""
            id=$1 kind=$2 is_done=$3; shift 3
            if [ $kind = links ]; then
                find "$1" "$copy$1" -type l -printf '%P\t%l\n' | sort | uniq -u | cut -f 1 | while read -r name; do
                    path=$1/$name; remember $copy; settle
                done
                rm -rf $copy
            else
                for path; do if find_record; then settle; fi; done
            fi
            if $is_done; then for store in $stores; do rm -f "$store/$id"; done; fi
            """#
        return action(script, [id, kind.rawValue, "\(isDone)"] + paths)
    }

    /// Brings back the original and prints `restored`, unless somebody else has changed the path.
    ///
    /// - Parameter removed: The owners that no document has.
    public static func restore(_ record: String, removed: [String]) -> StageAction {
        let script = #"""
            record=$1 path=$(cat "$1/path"); shift
            [ "$(fingerprint "$path")" = "$(cat "$record/written")" ] || exit 0
            for id; do case $id in once-*) put "${record%/*}/$id" < "$record/mount" ;; esac; done
            put "$record/pending" < "$record/written"
            if [ -z "${path##/proc/*}" ]; then
                [ ! -s "$record/before" ] || cat "$record/before" > "$path"
            elif is_directory "$record/before"; then
                copy_mode "$record/before" "$path"
            elif exists "$record/before"; then
                new=${path%/*}/.corbel.original
                mkdir -p "${path%/*}/"; rm -f "$new"; cp -aT "$record/before" "$new"; flush "$new"
                mv -fT "$new" "$path"
            elif is_directory "$path"; then
                rmdir "$path" 2> /dev/null || true
            else
                rm -f "$path"
            fi
            flush "${path%/*}/"; settle
            echo restored
            """#
        return action(script, [record] + removed)
    }

    /// Tells the programs that read a restored path, and leaves its record to the remaining owners, if there are any.
    public static func release(_ record: String, kept: [String]) -> StageAction {
        let script = #"""
            record=$1 path=$(cat "$1/path"); shift
            case $path in
                /etc/systemd/system/* | /etc/fstab) if has_systemd; then systemctl daemon-reload; fi ;;
                /etc/systemd/timesyncd.conf*) if_active restart systemd-timesyncd ;;
                /etc/ssh/sshd_config*) if_active reload ssh; if_active reload sshd ;;
                /etc/hostname) [ ! -s "$path" ] || grep -m 1 '^[^#]' "$path" > /proc/sys/kernel/hostname ;;
                /usr/local/share/ca-certificates/* | /etc/pki/trust/*)
                    if [ -d "${path%/*}" ]; then update-ca-certificates --fresh; sync -f /etc; fi ;;
            esac
            for id; do echo "$id"; done | put "$record/owners"
            [ $# = 0 ] || exit 0
            # A directory that Corbel has created goes with the last of its files.
            while find_record && [ ! -s "$record/owners" ]; do
                if is_directory "$path" && ! exists "$record/before"; then rmdir "$path" 2> /dev/null || break; fi
                rm "$record/path"; rm -rf "$record"
                rmdir "${record%/*}" /var/cache/corbel 2> /dev/null || true
                path=${path%/*}
            done
            """#
        return action(script, [record] + kept)
    }

    private static func action(_ script: String, _ arguments: [String]) -> StageAction {
        let start = "stores='\(stores.joined(separator: " "))'"
        return StageAction(
            "the record of original files", script: [start, basics, recording, script].joined(separator: "\n"),
            arguments)
    }

    /// A file's fingerprint leaves out its mode, which a command often sets after `files`.
    private static let basics = #"""
        export LC_ALL=C
        copy=/run/corbel-links
        exists() { [ -e "$1" ] || [ -L "$1" ]; }
        is_directory() { [ -d "$1" ] && [ ! -L "$1" ]; }
        flush() { [ -z "${1##/proc/*}" ] || [ -L "$1" ] || [ ! -e "$1" ] || sync "$1"; }
        put() { cat > "${1%/*}/.new"; sync "${1%/*}/.new"; mv "${1%/*}/.new" "$1"; sync "${1%/*}"; }
        copy_mode() { chown --reference="$1" "$2"; chmod --reference="$1" "$2"; }
        fingerprint() {
            if [ -L "$1" ]; then echo "link $(readlink "$1")"
            elif [ -f "$1" ]; then sha256sum < "$1"
            elif [ -e "$1" ]; then stat -c '%F %a %u:%g' "$1"
            else echo none; fi
        }
        find_record() {
            digest=$(printf %s "$path" | sha256sum | cut -c 1-32)
            for place in $stores; do record=$place/$digest; [ ! -e "$record/path" ] || return 0; done
            return 1
        }
        settle() {
            [ -e "$record/pending" ] || return 0
            now=$(fingerprint "$path")
            [ "$now" = "$(cat "$record/pending")" ] || echo "$now" | put "$record/written"
            rm "$record/pending"
        }
        """#

    /// The argument of these functions is the directory below which the path is still unchanged. The scripts
    /// `start-system` and `persistent-paths` determine how long a path lasts.
    private static let recording = #"""
        create_record() {
            parent=${path%/*}
            until [ -d "$parent/" ]; do parent=${parent%/*}; done
            mount=$(findmnt -fno TARGET -T "$parent/")
            case $mount in
                /etc) store=/etc ;;
                /etc/cni/net.d | /opt/cni | /usr/libexec/kubernetes | /usr/local/share/ca-certificates | /var/cache)
                    store=/var/cache ;;
                /proc | /proc/* | /run | /run/* | /tmp) store=/run ;;
                *) store=/var/lib ;;
            esac
            case $id:$path in reconcile-*:/etc/systemd/system/*) store=/var/lib ;; esac
            if grep -qsxF "$path" /var/lib/corbel/persistent/paths; then store=/var/lib; fi
            store=$store/corbel/originals; record=$store/$digest
            rm -rf "$record"; mkdir -p -m 700 "$store" "$record"
            echo "$mount" > "$record/mount"; : > "$record/owners"
            save "$1"; sync "$store"
        }
        save() {
            rm -rf "$record/path" "$record/before"
            if is_directory "$1$path"; then mkdir "$record/before"; copy_mode "$1$path" "$record/before"
            elif exists "$1$path"; then cp -aT "$1$path" "$record/before"; flush "$record/before"; fi
            fingerprint "$1$path" > "$record/written"
            sync "$record/mount" "$record/written"
            printf '%s\n' "$path" | put "$record/path"
        }
        remember() {
            (while path=${path%/*}; ! exists "$1$path/"; do find_record || create_record "$1"; done)
            find_record || create_record "$1"
            settle
            now=$(fingerprint "$1$path")
            # An edit keeps what somebody else has written, and so must its undo.
            [ $kind != edit ] || [ "$now" = "$(cat "$record/written")" ] || save "$1"
            grep -qxF "$id" "$record/owners" || { cat "$record/owners"; echo "$id"; } | put "$record/owners"
            echo "$now" | put "$record/pending"
        }
        """#
}
