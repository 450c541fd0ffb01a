public import ArgumentParser

/// All commands, in the groups in which `corbel --help` shows them.
///
/// A command is `corbel NOUN VERB`, apart from the verbs that users know from kubectl and Terraform.
public enum CorbelCommands {
    public static let groups = [
        CommandGroup(
            name: "Basic",
            subcommands: [
                Init.self, Get.self, Describe.self, Explain.self, Plan.self, Apply.self, Approve.self, Delete.self,
                ImportCommand.self, Connect.self, Login.self,
            ]),
        CommandGroup(
            name: "Cluster",
            subcommands: [
                ClusterCommand.self, TemplateCommand.self, RolloutCommands.self, FleetCommand.self,
                SnapshotCommand.self, VolumeCommand.self, AlertCommand.self,
                ReceiverCommand.self,
            ]),
        CommandGroup(
            name: "Host",
            subcommands: [Host.self, Inventory.self, InstallerCommand.self, Token.self, AgentModeCommand.self]),
        CommandGroup(
            name: "Content",
            subcommands: [ProfileCommand.self, PackCommand.self, ImageCommand.self, BundleCommand.self, Scan.self]),
        CommandGroup(
            name: "Access",
            subcommands: [
                TenantCommand.self, ProjectCommand.self, UserCommand.self, TeamCommand.self, RoleCommand.self,
                APIKeyCommand.self, SessionCommand.self, IdentityProviderCommand.self,
            ]),
        CommandGroup(
            name: "Hub",
            subcommands: [
                Serve.self, HubCommand.self, BackupCommand.self, AuditCommand.self, RegistryCommand.self,
                CertificateCommand.self,
            ]),
        CommandGroup(
            name: "Other",
            subcommands: [SimCommand.self, Completion.self, Version.self, Rehearse.self, ContentWorker.self]),
    ]
}
