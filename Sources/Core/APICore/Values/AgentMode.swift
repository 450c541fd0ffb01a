/// The names that hub, installer and agent share for hosts whose operating system Corbel does not manage
/// (`docs/decisions/distributions.md`).
public enum AgentMode {
    /// What `options.system.uri` has in place of an image, as in Palette. Its digest is the empty string.
    public static let systemURI = "NA"
    /// The installation path unless the user names another.
    public static let defaultPath = "/opt/corbel"
    /// The file in the agent's data directory that only such a host has. It contains the installation path.
    public static let markerFile = "agent-mode"
}
