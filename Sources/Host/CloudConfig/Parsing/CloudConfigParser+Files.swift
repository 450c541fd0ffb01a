import CorbelAPI

extension CloudConfigParser {
    /// Palette's packs spell `permissions` as `permission`, and Kairos' documentation `ownerstring` as `owner_string`.
    private static let metadataKeys = [
        "path", "permissions", "permission", "owner", "group", "ownerstring", "owner_string",
    ]

    /// The directories in which hosts can create files; see `start-system`.
    private static let writable = [
        "/etc", "/var", "/opt", "/srv", "/mnt", "/home", "/root", "/run", "/tmp", "/boot/efi",
        "/usr/libexec/kubernetes", "/usr/local/share/ca-certificates",
    ]

    /// Prints the old content, followed by the input unless the file already has all lines of that.
    private static let appending = #"""
        added=$(cat; echo .); added=${added%.}; [ ! -f "$1" ] || cat "$1"
        if [ ! -f "$1" ] || printf %s "$added" | grep -qvxFf "$1"; then printf %s "$added"; fi
        """#

    /// Reads an entry of `files` or `write_files`.
    mutating func file(_ item: FieldReader, expandsTemplates: Bool) -> StageAction? {
        checkKeys(of: item, Self.metadataKeys + ["content", "encoding", "append", "defer"]) { UnsupportedKey.file[$0] }
        // `defer` asks for what always happens: the file is written once users exist.
        _ = item.flag("defer", &errors)
        let appends = item.flag("append", &errors) ?? false
        let (path, mode, owner) = (path(required("path", of: item)), mode(item), owner(item))
        guard let (content, isCompressed) = content(item, expandsTemplates: expandsTemplates), let path else {
            return nil
        }
        let reader = isCompressed ? "gzip -d" : "cat"
        return .file(
            item.path, at: path, content, mode: appends ? mode : mode ?? 0o644, owner: owner,
            filter: appends ? "\(reader) | { \(Self.appending); }" : reader)
    }

    mutating func directory(_ item: FieldReader) -> StageAction? {
        checkKeys(of: item, Self.metadataKeys)
        let (mode, owner) = (mode(item), owner(item))
        return path(required("path", of: item)).map { .directory(item.path, at: $0, mode: mode, owner: owner) }
    }

    mutating func download(_ item: FieldReader) -> StageAction? {
        checkKeys(of: item, Self.metadataKeys + ["url", "timeout"])
        let (path, mode, owner) = (path(required("path", of: item)), mode(item), owner(item))
        let seconds = item.integer("timeout", 0...600, &errors) ?? 0
        guard let url = line(required("url", of: item), like: /https?:\/\/[^\s"\\]+/, "an HTTP or HTTPS URL"), let path
        else { return nil }
        // The URL may contain a token, so curl reads it from its input.
        return .file(
            item.path, at: path, StageText(lines: ["url = \"\(url)\""]), mode: mode ?? 0o644, owner: owner,
            filter: "curl --fail -sS --location --globoff --max-time \(seconds) --config -")
    }

    /// Returns the path of a file or directory that a host is to write.
    mutating func path(_ field: FieldReader?) -> String? {
        guard let field, let path = line(field) else { return nil }
        guard path.hasPrefix("/"), !path.split(separator: "/").contains("..") else {
            refuse(field, "must be an absolute path without `..`")
            return nil
        }
        if path.hasPrefix("/run/cos/") {
            warn(field, "only Kairos reads the files in /run/cos; name persistent paths in install.bind_mounts")
        } else if !Self.writable.contains(where: { (path + "/").hasPrefix($0 + "/") }) {
            warn(field, "the step fails unless a file system is mounted there; write below /etc, /var or /opt instead")
        }
        return path
    }

    private mutating func content(_ file: FieldReader, expandsTemplates: Bool) -> (StageText, isCompressed: Bool)? {
        guard let field = file.child("content") else { return (StageText(""), false) }
        guard let text = field.text(&errors) else { return nil }
        let encoding = file.text("encoding", &errors)?.lowercased() ?? ""
        if ["", "text/plain"].contains(encoding) {
            return (expandsTemplates ? template(field) : StageText(text)).map { ($0, false) }
        }
        guard encoding.wholeMatch(of: /(?:gz\+|gzip\+)?(?:b64|base64)/) != nil else {
            let supported = ["text/plain", "b64", "gz+b64"]
            errors.append(.notSupported("\(file.path).encoding", .string(encoding), supported: supported))
            return nil
        }
        guard let bytes = Base64.decode(text.filter { !$0.isWhitespace }) else {
            refuseWithoutValue(field, "must be base64, as `encoding` says")
            return nil
        }
        return (StageText(bytes: bytes), encoding.hasPrefix("gz"))
    }

    /// Returns the permission bits. A string is octal, and a number is what YAML 1.1 made of `0644`.
    private mutating func mode(_ item: FieldReader) -> Int? {
        guard let field = item.child("permissions") ?? item.child("permission") else { return nil }
        if let number = field.json.intValue, Self.lacksLeadingZero(number) {
            refuse(field, "is a decimal number; write the mode with a leading zero, as in 0600")
            return nil
        }
        let mode = field.json.intValue ?? field.json.stringValue.flatMap { Int($0.replacing("o", with: ""), radix: 8) }
        if let mode, (0...0o7777).contains(mode) { return mode }
        refuse(field, "must be octal permission bits, such as 0644")
        return nil
    }

    /// Whether a number is a common mode if its digits are read as octal, and otherwise one that nobody wants: 600 is
    /// 01130. The parsed document no longer tells how a number was written.
    private static func lacksLeadingZero(_ number: Int) -> Bool {
        (512...999).contains(number)
            || [400, 440, 444, 500, 1755, 1770, 1775, 1777, 2750, 2755, 2770, 2775].contains(number)
    }

    /// Returns the argument of chown(1); empty if the item names no owner.
    private mutating func owner(_ item: FieldReader) -> String {
        let named = ["ownerstring", "owner_string"].compactMap(item.child).first { $0.json != "" }
        let field = named ?? item.child("owner")
        let user = line(field, like: /[-\w.]+(?::[-\w.]*)?/, "a user's name or number, or `user:group`") ?? ""
        // yip takes the user's own group, and writes `group: 0` when none is set.
        let hasGroup = item.child("group").map { $0.json != 0 } ?? false
        if !hasGroup, item.json["ownerstring"] == .string(user), user.wholeMatch(of: /\D[^:]*/) != nil {
            return user + ":"
        }
        guard let group = line(item.child("group"), like: /[-\w.]+/, "a group's name or number"), !user.contains(":")
        else { return user }
        return "\(user):\(group)"
    }
}
