/// Hides credentials in logs. Programs should not log any, but some do: kubelet prints the environment of a container
/// that does not start.
///
/// Only the usual forms are recognized, so logs remain confidential. Masking takes linear time for any input.
public enum CredentialMask {
    /// Each expression captures what stays in front of the credential.
    private static var credentials: [Regex<(Substring, Substring)>] {
        [
            // `password=…`, `"token": "…"`, `Authorization: Bearer …`
            #/
                ((?:password|passwd|secret|token|signature|credential|authorization|(?:access|api|secret)[_\-]?key)s?
                ["'\\]*\s?[=:]\s?["'\\]*(?:bearer\s|basic\s)?)
                [^\s"'\\&,;}]{6,}
            /#
            .ignoresCase(),
            // The user's password in a URL.
            /(:\/\/[^\s:\/@]*:)[^\s\/@]+(?=@)/,
            // A variable in the environment of a container, as kubelet prints it.
            /(EnvVar{Name:[^,{]*,Value:)(?:(?!EnvVar{).)*?(?=,ValueFrom:)/.dotMatchesNewlines(),
            // JSON Web Tokens, and the tokens with which hosts register and join.
            /()\b(?:eyJ[a-zA-Z0-9]+\.[\w.\-]+|[a-z0-9]{6}\.[a-z0-9]{16})\b/.wordBoundaryKind(.simple),
            // In a journal, each line of a key starts with a date.
            /(-----BEGIN [A-Z ]*PRIVATE KEY-----).*?(?=-----)/.dotMatchesNewlines(),
        ]
    }

    /// Returns the text with `***` in place of each credential.
    public static func mask(_ text: String) -> String {
        credentials.reduce(text) { text, credential in text.replacing(credential) { "\($0.1)***" } }
    }
}
